# Functions for the scripts of TestReviews.
export GIT_AUTHOR_NAME=a GIT_AUTHOR_EMAIL=a@example.org GIT_COMMITTER_NAME=a GIT_COMMITTER_EMAIL=a@example.org
url=https://git.example.org/platform/fleet.git

commit() { git add --all && git commit --quiet --message change; }

# object API_VERSION KIND NAME NAMESPACE [LINE OF SPEC...]
object() {
	printf 'apiVersion: %s\nkind: %s\nmetadata:\n  name: %s\n  namespace: %s\nspec:\n' "$1" "$2" "$3" "$4"
	shift 4
	printf '  %s\n' "$@"
}

# ours KIND NAME [LINE OF SPEC...]
ours() { object metapilot.io/v1alpha1 "$1" "$2" fleet "${@:3}"; }
tenant() { ours TenantCluster "$1" 'version: v1.35.3' "${@:2}"; }
namespace() { printf 'apiVersion: v1\nkind: Namespace\nmetadata:\n  name: %s\n' "$1"; }

# config KIND NAME NAMESPACE FIELDS
config() { printf 'apiVersion: v1\nkind: %s\nmetadata:\n  name: %s\n  namespace: %s\n%s\n' "$@"; }

# kustomization NAME PATH [LINE OF SPEC...]
kustomization() {
	object kustomize.toolkit.fluxcd.io/v1 Kustomization "$1" flux-system "path: $2" 'prune: true' \
		'sourceRef: {kind: GitRepository, name: flux-system}' "${@:3}"
}

# release NAME CHART_FOLDER [LINE OF SPEC...]
release() {
	object helm.toolkit.fluxcd.io/v2 HelmRelease "$1" fleet \
		"chart: {spec: {chart: $2, reconcileStrategy: Revision, sourceRef: {kind: GitRepository, name: flux-system}}}" "${@:3}"
}

# remote CHART [LINE OF SPEC...]
remote() {
	object helm.toolkit.fluxcd.io/v2 HelmRelease "$1" fleet \
		"chart: {spec: {chart: $1, version: 1.0.0, sourceRef: {kind: HelmRepository, name: public}}}" "${@:2}"
}

fluxsource() { object source.toolkit.fluxcd.io/v1 "$1" public fleet "{$2}"; }

# application NAME PATH
application() {
	object argoproj.io/v1alpha1 Application "$1" argocd "source: {repoURL: \"$url\", path: $2}" \
		'destination: {name: in-cluster, namespace: fleet}' 'syncPolicy: {automated: {prune: true}}'
}

# appset GENERATOR NAME PATH [LINE OF SPEC...]
appset() {
	object argoproj.io/v1alpha1 ApplicationSet all argocd "generators: [$1]" "${@:4}" 'template:' "  metadata: {name: '$2'}" '  spec:' \
		"    source: {repoURL: \"$url\", path: '$3'}" '    destination: {name: in-cluster, namespace: fleet}' '    syncPolicy: {automated: {prune: true}}'
}

# chart FOLDER [LINE OF SPEC...] writes a chart with the tenant shop.
chart() {
	mkdir -p "$1/templates"
	printf 'apiVersion: v2\nname: %s\nversion: 1.0.0\n' "${1##*/}" >"$1/Chart.yaml"
	tenant shop "${@:2}" >"$1/templates/shop.yaml"
}

# metadata FILE LINE adds a line to the metadata of a file's objects.
metadata() { sed -i "s#^metadata:\$#&\n  $2#" "$1"; }

# flux [LINE OF SPEC...] writes a cluster whose Kustomization applies the tenant shop and its Namespace.
flux() {
	mkdir -p clusters/prod tenants
	kustomization tenants ./tenants >clusters/prod/tenants.yaml
	tenant shop "$@" >tenants/shop.yaml
	namespace fleet >tenants/namespace.yaml
}

# bootstrap CLUSTER writes what flux bootstrap does.
bootstrap() {
	mkdir -p "clusters/$1/flux-system"
	echo 'resources: [gotk-sync.yaml]' >"clusters/$1/flux-system/kustomization.yaml"
	{
		object source.toolkit.fluxcd.io/v1 GitRepository flux-system flux-system "url: $url"
		echo ---
		kustomization flux-system "./clusters/$1"
	} >"clusters/$1/flux-system/gotk-sync.yaml"
}

# spoke NAMESPACE SECRET is a HelmRelease that installs charts/shops through a kubeconfig.
spoke() { release shops charts/shops 'targetNamespace: fleet' "kubeConfig: {secretRef: {name: $2}}" | sed "s/ namespace: fleet/ namespace: $1/"; }

# only_if VALUE FILE makes a template depend on a value.
only_if() { sed -i -e "1i{{- if .Values.$1 }}" -e '$a{{- end }}' "$2"; }

# cluster NAME ENVIRONMENT is a cluster Secret of Argo CD.
cluster() {
	config Secret "$1" argocd "  labels: {argocd.argoproj.io/secret-type: cluster, env: $2}"
	echo "stringData: {name: $1, server: 'https://$1.example.org', config: first-token}"
}

# submodule FOLDER DIGIT points a submodule at a commit.
submodule() {
	mkdir -p "$1"
	git config --file .gitmodules "submodule.$1.path" "$1"
	git update-index --add --cacheinfo "160000,$(printf '%040d' "$2"),$1"
}
