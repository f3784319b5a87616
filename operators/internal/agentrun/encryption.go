package agentrun

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// recipientKey is the key of the age recipient in an encryption Secret.
const recipientKey = "recipient"

var (
	identityPattern = regexp.MustCompile(`AGE-SECRET-KEY-1[0-9A-Z]+`)
	commentPattern  = regexp.MustCompile(`#[^\r\n]*`)
)

func (in *Inputs) readEncryptionSecret(ctx context.Context, r client.Reader, key client.ObjectKey) error {
	secret, err := Find[corev1.Secret](ctx, r, key)
	if err != nil {
		return err
	}
	public, private := Stored(secret)[recipientKey], Stored(secret)[encryptionKey]
	in.KeyIDs = identityIDs(private)
	in.HasRecipient = len(public) > 0
	if !in.HasRecipient {
		in.checkSecret(secret, key, encryptionKey)
		return nil
	}
	in.Secrets = append(in.Secrets, map[string][]byte{recipientKey: public})
	recipients := recipientIDs(public)
	switch {
	case len(recipients) == 0:
		in.reject(agentpod.SecretInvalidReason, "the key %q of Secret %s must have one age public key (age1...) on each line; "+
			"post-quantum keys (age1pq1...) are not supported, so create it with metapilot etcd keygen", recipientKey, key)
	case len(private) == 0:
		in.DecryptProblem = agentpod.Problem{Reason: agentpod.SecretInvalidReason, Message: fmt.Sprintf(
			"Secret %s has only the public key, and a restore needs the private one; add it as %q, and remove it afterwards", key, encryptionKey)}
	case !slices.Contains(in.KeyIDs, recipients[0]):
		in.reject(agentpod.SecretInvalidReason, "no identity in the key %q of Secret %s belongs to its first %q, so the backup "+
			"could not be restored; correct one of them", encryptionKey, key, recipientKey)
	}
	in.KeyIDs = slices.Concat(recipients, in.KeyIDs)
	return nil
}

// recipientIDs returns nothing if a line is invalid. The parser's message could quote a private key.
func recipientIDs(text []byte) (ids []string) {
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		recipient, err := age.ParseX25519Recipient(line)
		if err != nil {
			return nil
		}
		ids = append(ids, agentapi.KeyID(recipient.String()))
	}
	return ids
}

// identityIDs returns the IDs of the keys in a key file. Windows tools may have written it as UTF-16.
func identityIDs(keyFile []byte) (ids []string) {
	uncommented := commentPattern.ReplaceAll(bytes.ReplaceAll(keyFile, []byte{0}, nil), nil)
	for _, text := range identityPattern.FindAll(uncommented, -1) {
		if identity, err := age.ParseX25519Identity(string(text)); err == nil {
			ids = append(ids, agentapi.KeyID(identity.Recipient().String()))
		}
	}
	return ids
}

// MountRecipient mounts nothing but the public key of an encryption Secret, and returns its file.
func (p *Pod) MountRecipient(secret *v1alpha1.SecretRef) string {
	return path.Join(p.MountSecret("encryption", secret.Name, corev1.KeyToPath{Key: recipientKey, Path: recipientKey}), recipientKey)
}
