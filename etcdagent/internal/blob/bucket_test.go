package blob

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// recorder is a transport that accepts every request, without a network.
type recorder struct {
	request *http.Request
	body    []byte
}

func (r *recorder) RoundTrip(request *http.Request) (response *http.Response, err error) {
	r.request = request
	r.body, err = io.ReadAll(request.Body)
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody}, err
}

// minio chooses another upload method by the endpoint's name alone.
func TestStreamToGoogleCloudStorage(t *testing.T) {
	transport := &recorder{}
	client, err := minio.New("storage.googleapis.com", &minio.Options{
		Creds: credentials.NewStaticV4("id", "secret", ""), Secure: true, Region: "auto", Transport: transport,
	})
	if err != nil {
		t.Fatal(err)
	}
	err = bucket{client: client, name: "backups", prefix: "prefix"}.Put(t.Context(), "snapshot", strings.NewReader("content"), -1)
	if err != nil || string(transport.body) != "content" {
		t.Errorf("sent %q: %v", transport.body, err)
	}
}
