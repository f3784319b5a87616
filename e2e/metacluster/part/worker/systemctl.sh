#!/bin/sh
# The init system of a worker, as far as kubeadm and users need it. The supervisor restarts a kubelet that exits.
stop() {
	rm -f /run/kubelet.started
	[ -e /run/kubelet.pid ] || return 0
	pid=$(cat /run/kubelet.pid) && rm /run/kubelet.pid
	while kill "$pid" 2>/dev/null; do sleep 0.2; done
}
case "$1 $2" in
"stop kubelet") stop ;;
"start kubelet" | "restart kubelet") stop && touch /run/kubelet.started ;;
"status kubelet" | "is-enabled kubelet" | "daemon-reload ") ;;
"is-active kubelet") [ -e /run/kubelet.started ] && echo active ;;
*) echo "Loaded: not-found" && exit 1 ;;
esac
