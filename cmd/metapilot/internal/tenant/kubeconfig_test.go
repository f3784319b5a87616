package tenant

import (
	"bytes"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/internal/credentials/userconfig"
)

func TestEditsOfTheKubeconfigSecretAreNotPrinted(t *testing.T) {
	admin := userconfig.Admin{Server: "https://shop.example.org:6443", CA: []byte("ca"), Cert: []byte("cert"), Key: []byte("key")}
	want, err := admin.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if !userconfig.IsUnedited([]byte(string(want)+"preferences: {}\n"), admin.Server) || userconfig.IsUnedited(want, "https://other.example.org") {
		t.Error("formatting must not count as an edit, and another server must")
	}
	const exec = `exec: {apiVersion: client.authentication.k8s.io/v1, command: "false", interactiveMode: Never}`
	for name, edit := range map[string][]string{
		"extra user": {
			"users:\n", "users:\n- {name: extra, user: {" + exec + "}}\n",
			"contexts:\n", "contexts:\n- {name: extra, context: {cluster: tenant, user: extra}}\n",
			"current-context: tenant", "current-context: extra",
		},
		"command": {"    client-key-data:", "    " + exec + "\n    client-key-data:"},
		"file":    {"    client-key-data:", "    tokenFile: token\n    client-key-data:"},
		"proxy":   {"    server:", "    proxy-url: http://proxy.example.org\n    server:"},
	} {
		edited := []byte(strings.NewReplacer(edit...).Replace(string(want)))
		secret := &corev1.Secret{Namespace: "fleet", Name: "shop-kubeconfig", Data: map[string][]byte{"value": edited}}
		got, err := readKubeconfig(t.Context(), fake.NewClientBuilder().WithObjects(secret).Build(), "fleet", "shop")
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: got %v and\n%s", name, err, got)
		}
		if userconfig.IsUnedited(edited, admin.Server) {
			t.Errorf("%s: the master-operator would not repair it", name)
		}
	}
}
