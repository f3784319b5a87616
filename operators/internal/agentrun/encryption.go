package agentrun

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// recipientKey is the key of the age recipient in an encryption Secret.
const recipientKey = "recipient"

var identityPattern = regexp.MustCompile(`AGE-SECRET-KEY-1[0-9A-Z]+`)

func (in *Inputs) readEncryptionSecret(ctx context.Context, r client.Reader, key client.ObjectKey) error {
	secret, err := Find[corev1.Secret](ctx, r, key)
	if err != nil {
		return err
	}
	public, private := Stored(secret)[recipientKey], Stored(secret)[encryptionKey]
	if in.HasRecipient = len(public) > 0; !in.HasRecipient {
		in.checkSecret(secret, key, encryptionKey)
		return nil
	}
	in.Secrets = append(in.Secrets, map[string][]byte{recipientKey: public})
	recipient, err := age.ParseX25519Recipient(string(bytes.TrimSpace(public)))
	switch {
	case err != nil: // Its message could quote a private key.
		in.reject(agentpod.SecretInvalidReason, "the key %q of Secret %s must be one age public key (age1...)", recipientKey, key)
	case len(private) == 0:
		in.DecryptProblem = agentpod.Problem{Reason: agentpod.SecretInvalidReason, Message: fmt.Sprintf(
			"Secret %s has only the public key, and restores and drills need the private one; add it as %q", key, encryptionKey)}
	case !decrypts(private, recipient):
		in.reject(agentpod.SecretInvalidReason, "no identity in the key %q of Secret %s belongs to its %q, so the backup "+
			"could not be restored; correct one of them", encryptionKey, key, recipientKey)
	}
	return nil
}

// decrypts reports whether a key file has the identity of a recipient. Windows tools may have written it as UTF-16.
func decrypts(keyFile []byte, recipient *age.X25519Recipient) bool {
	return slices.ContainsFunc(identityPattern.FindAll(bytes.ReplaceAll(keyFile, []byte{0}, nil), -1), func(text []byte) bool {
		identity, err := age.ParseX25519Identity(string(text))
		return err == nil && identity.Recipient().String() == recipient.String()
	})
}

// MountRecipient mounts nothing but the public key of an encryption Secret, and returns its file.
func (p *Pod) MountRecipient(secret *v1alpha1.SecretRef) string {
	return path.Join(p.MountSecret("encryption", secret.Name, corev1.KeyToPath{Key: recipientKey, Path: recipientKey}), recipientKey)
}
