package adopt

import (
	"bytes"
	"context"
	"crypto/aes"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	apiserverv1 "k8s.io/apiserver/pkg/apis/apiserver/v1"
	"k8s.io/apiserver/pkg/storage/value"
	aesvalue "k8s.io/apiserver/pkg/storage/value/encrypt/aes"
	"k8s.io/apiserver/pkg/storage/value/encrypt/secretbox"
	"sigs.k8s.io/yaml"
)

const encryptedPrefix = "k8s:enc:"

// decrypter holds the keys of an EncryptionConfiguration, indexed by the prefix of the values that they encrypt. One
// prefix can have several keys, because different resources may use the same key name.
type decrypter map[string][]value.Transformer

// parseEncryptionConfig parses an EncryptionConfiguration. Its errors never quote the text, which contains keys.
func parseEncryptionConfig(text []byte) (decrypter, error) {
	var config apiserverv1.EncryptionConfiguration
	if err := yaml.UnmarshalStrict(text, &config); err != nil || config.Kind != "EncryptionConfiguration" {
		return nil, errors.New("it is not a valid EncryptionConfiguration" + positionOf(err, text))
	}
	d := decrypter{}
	for _, resource := range config.Resources {
		for _, provider := range resource.Providers {
			if err := d.addProvider(provider); err != nil {
				return nil, err
			}
		}
	}
	return d, nil
}

func (d decrypter) addProvider(p apiserverv1.ProviderConfiguration) error {
	var provider string
	var keys []apiserverv1.Key
	switch {
	case p.KMS != nil:
		return errors.New("it has a KMS provider, whose plugin a tenant cannot run; rewrite the data with another provider first")
	case p.AESCBC != nil:
		provider, keys = "aescbc", p.AESCBC.Keys
	case p.AESGCM != nil:
		provider, keys = "aesgcm", p.AESGCM.Keys
	case p.Secretbox != nil:
		provider, keys = "secretbox", p.Secretbox.Keys
	}
	for _, key := range keys {
		transformer, err := newTransformer(provider, key.Secret)
		if err != nil {
			return fmt.Errorf("%s key %q is invalid: %w", provider, key.Name, err)
		}
		prefix := encryptedPrefix + provider + ":v1:" + key.Name + ":"
		d[prefix] = append(d[prefix], transformer)
	}
	return nil
}

func newTransformer(provider, encoded string) (value.Transformer, error) {
	secret, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return nil, err
	}
	if provider == "secretbox" && len(secret) != 32 {
		return nil, errors.New("it must have 32 bytes")
	}
	block, err := aes.NewCipher(secret)
	switch {
	case err != nil:
		return nil, err
	case provider == "secretbox":
		return secretbox.NewSecretboxTransformer([32]byte(secret)), nil
	case provider == "aesgcm":
		return aesvalue.NewGCMTransformer(block)
	}
	return aesvalue.NewCBCTransformer(block), nil
}

// decrypt returns a value as the API server would read it, and false if no key decrypts it.
func (d decrypter) decrypt(ctx context.Context, key, stored []byte) ([]byte, bool) {
	if !bytes.HasPrefix(stored, []byte(encryptedPrefix)) {
		return stored, true
	}
	for prefix, transformers := range d {
		encrypted, found := bytes.CutPrefix(stored, []byte(prefix))
		for i := 0; found && i < len(transformers); i++ {
			plain, _, err := transformers[i].TransformFromStorage(ctx, encrypted, value.DefaultContext(key))
			// CBC does not authenticate, so the result must also look like protobuf, JSON or CBOR.
			if err == nil && hasStorageEncoding(plain) {
				return plain, true
			}
		}
	}
	return nil, false
}

func hasStorageEncoding(plain []byte) bool {
	return bytes.HasPrefix(plain, []byte("k8s\x00")) || bytes.HasPrefix(plain, []byte(`{"`)) || bytes.HasPrefix(plain, []byte("\xd9\xd9\xf7"))
}

var parserPosition = regexp.MustCompile(`line (\d+):|unknown field "(.*)"|struct field \S*\.(\w+) of type`)

// positionOf turns a parse error into a hint at the line number, without quoting the text. It returns "" if it cannot.
func positionOf(err error, text []byte) string {
	match := parserPosition.FindStringSubmatch(fmt.Sprint(err))
	switch {
	case match == nil:
		return ""
	case match[1] != "":
		return "; check the syntax in line " + match[1]
	}
	var lines []string
	key := regexp.MustCompile(`(^|\W)` + regexp.QuoteMeta(match[2]+match[3]) + `["']?\s*[:,}]`)
	for i, line := range strings.Split(string(text), "\n") {
		if key.MatchString(line) {
			lines = append(lines, strconv.Itoa(i+1))
		}
	}
	if len(lines) == 0 {
		return ""
	}
	return "; check the name, type and indentation of the field in line " + strings.Join(lines, " or ")
}
