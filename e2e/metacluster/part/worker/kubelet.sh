#!/bin/sh
# Starts the kubelet as kubeadm's systemd drop-in does, once systemctl has been told to.
until [ -e /run/kubelet.started ]; do sleep 0.2; done
. /var/lib/kubelet/kubeadm-flags.env
echo $$ >/run/kubelet.pid
exec "$@" --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf \
	--config=/var/lib/kubelet/config.yaml --config-dir=/var/lib/node/kubelet.d $KUBELET_KUBEADM_ARGS
