#!/bin/sh
# Installs a tenant's CAs on this node, and renews the kubelet's client certificate. Run it as root. It can be repeated.
set -eu

kubernetes_dir=${KUBERNETES_DIR:-/etc/kubernetes}
conf=$kubernetes_dir/kubelet.conf
ca=$kubernetes_dir/pki/ca.crt
client=${KUBELET_PKI_DIR:-/var/lib/kubelet/pki}/kubelet-client-current.pem
restart=${RESTART_KUBELET:-systemctl restart kubelet}
bundle='@BUNDLE@'

fail() {
  echo "error: $1" >&2
  exit 1
}

encode() { base64 <"$1" | tr -d '\n'; }

# set_field FIELD SUFFIX VALUE replaces FIELD or FIELD-data in kubelet.conf. A key must not be in sed's arguments.
set_field() {
  printf 's|^\\( *\\)%s\\(-data\\)\\{0,1\\}:.*|\\1%s%s: %s|\n' "$1" "$1" "$2" "$3" >"$conf.sed"
  sed -f "$conf.sed" "$conf" >"$conf.new"
  rm "$conf.sed"
  mv "$conf.new" "$conf"
}

has_field() { [ -n "$(sed -n "/^ *$1\\(-data\\)\\{0,1\\}:/p" "$conf")" ]; }

# shares_ca succeeds if the node trusts a CA of the bundle. The first line of a certificate has its random serial number.
shares_ca() {
  for line in $(sed -n '/BEGIN CERTIFICATE/{n;p;}' "$ca"); do
    case $bundle in *"$line"*) return 0 ;; esac
  done
  return 1
}

main() {
  for file in "$conf" "$ca"; do
    [ -w "$file" ] || fail "cannot write $file; run this as root, or set KUBERNETES_DIR"
  done
  for field in certificate-authority client-certificate client-key; do
    has_field $field || fail "$conf has no $field; update this node by hand"
  done
  shares_ca || fail "$ca has none of the tenant's CAs; the node belongs to another cluster, or has to join again"
  [ -s "$client" ] || has_field client-key-data || fail "$client is missing; set KUBELET_PKI_DIR"

  umask 022
  printf '%s\n' "$bundle" >"$ca.new"
  mv "$ca.new" "$ca"
  umask 077
  set_field certificate-authority -data "$(encode "$ca")"

  # A kubelet that has only an embedded certificate keeps working with it, and requests a new one at once.
  if [ -s "$client" ]; then
    set_field client-certificate -data "$(encode "$client")"
    set_field client-key -data "$(encode "$client")"
    rm "$client"
  fi
  sh -c "$restart"

  waited=0
  until [ -s "$client" ]; do
    [ $waited -lt 300 ] ||
      fail "the kubelet has no new certificate yet; check its log, rotateCertificates and pending CSRs, then run this again"
    waited=$((waited + 1))
    sleep 1
  done
  set_field client-certificate '' "$client"
  set_field client-key '' "$client"
  echo "The kubelet trusts the tenant's current CAs and has a new client certificate."
}

main </dev/null
