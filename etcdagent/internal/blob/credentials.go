package blob

import (
	"cmp"
	"errors"
	"net/http"
	"os"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// newCredentials uses the first of these that is present: the mounted Secret, keys in the environment, web identity,
// and EKS Pod Identity. minio's IAM provider is used only for the last, because it would otherwise fall back to the
// node's instance metadata.
func newCredentials(o agentapi.Storage) (*credentials.Credentials, error) {
	files := secretFiles(o.CredentialsDir)
	value, err := files.Retrieve()
	switch {
	case err != nil:
		return nil, err
	case value.AccessKeyID != "":
		return credentials.New(files), nil
	case os.Getenv("AWS_ACCESS_KEY_ID") != "":
		return credentials.NewEnvAWS(), nil
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		return newWebIdentity(o.Region), nil
	case os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "" && os.Getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE") != "":
		return credentials.New(&credentials.IAM{Client: &http.Client{Timeout: stallTimeout}}), nil
	default:
		return nil, agentapi.Refuse(agentapi.ReasonAccessDenied, "there are no S3 credentials; provide a Secret with "+
			"accessKeyID and secretAccessKey, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a ServiceAccount with a role")
	}
}

func newWebIdentity(region string) *credentials.Credentials {
	endpoint := "https://sts.amazonaws.com"
	region = cmp.Or(os.Getenv("AWS_REGION"), region)
	if region != "" {
		endpoint = "https://sts." + region + ".amazonaws.com"
	}
	if strings.HasPrefix(region, "cn-") {
		endpoint += ".cn"
	}
	return credentials.New(&credentials.STSWebIdentity{
		Client:      &http.Client{Timeout: stallTimeout},
		STSEndpoint: cmp.Or(os.Getenv("AWS_ENDPOINT_URL_STS"), endpoint),
		RoleARN:     os.Getenv("AWS_ROLE_ARN"),
		GetWebIDTokenExpiry: func() (*credentials.WebIdentityToken, error) {
			token, err := os.ReadFile(os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE"))
			return &credentials.WebIdentityToken{Token: strings.TrimSpace(string(token))}, err
		},
	})
}

// secretFiles reads the keys from a directory for each request, so that they can be rotated.
type secretFiles string

func (dir secretFiles) IsExpired() bool { return true }

func (dir secretFiles) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return dir.Retrieve()
}

func (dir secretFiles) Retrieve() (credentials.Value, error) {
	id, idErr := mounted.Text(string(dir), agentapi.AccessKeyIDFile)
	secret, secretErr := mounted.Text(string(dir), agentapi.SecretAccessKeyFile)
	token, tokenErr := mounted.Text(string(dir), agentapi.SessionTokenFile)
	if err := errors.Join(idErr, secretErr, tokenErr); err != nil {
		return credentials.Value{}, err
	}
	if (id == "") != (secret == "") {
		return credentials.Value{}, agentapi.Refuse(agentapi.ReasonInvalidConfig,
			"the S3 Secret needs both accessKeyID and secretAccessKey")
	}
	return credentials.Value{
		AccessKeyID: strings.TrimSpace(id), SecretAccessKey: strings.TrimSpace(secret),
		SessionToken: strings.TrimSpace(token), SignerType: credentials.SignatureV4,
	}, nil
}
