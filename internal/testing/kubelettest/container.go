package kubelettest

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// start runs the pod's first container.
func (k *Kubelet) start(ctx context.Context, p *process) error {
	pod, container := p.pod, p.pod.Spec.Containers[0]
	replacements := []string{"$$", "$", "$(POD_NAME)", pod.Name}
	for _, m := range container.VolumeMounts {
		volume := pod.Spec.Volumes[slices.IndexFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == m.Name })]
		dir, err := k.mount(ctx, p, volume)
		if err != nil {
			return err
		}
		p.mounts[m.MountPath], replacements = dir, append(replacements, "="+m.MountPath, "="+dir)
	}
	cmd := exec.Command(k.etcd)
	for _, source := range container.EnvFrom {
		var cm corev1.ConfigMap
		err := k.client.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: source.ConfigMapRef.Name}, &cm)
		if client.IgnoreNotFound(err) != nil {
			return err
		}
		for name, value := range cm.Data {
			cmd.Env, replacements = append(cmd.Env, name+"="+value), append(replacements, "$("+name+")", value)
		}
	}
	for _, arg := range container.Args {
		cmd.Args = append(cmd.Args, k.Translate(strings.NewReplacer(replacements...).Replace(k.onLoopback(pod, arg))))
	}
	readiness := ""
	if !isEtcd(pod) {
		cmd.Path = k.agent
		if pod.Spec.RestartPolicy == corev1.RestartPolicyNever {
			cmd.Args = append(cmd.Args, "--result-file="+filepath.Join(p.dir, resultFile))
		}
	} else if probe := container.ReadinessProbe; probe != nil {
		readiness = "http://" + k.port(pod, probe.HTTPGet.Port.IntValue()) + probe.HTTPGet.Path
	}
	return p.run(cmd, readiness)
}

var listenFlag = regexp.MustCompile(`^(.*(?:=|//))(?:0\.0\.0\.0)?:(\d+)$`)

// onLoopback translates a flag that listens on all of the pod's addresses, or with which etcd listens on the pod's loopback.
func (k *Kubelet) onLoopback(pod *corev1.Pod, arg string) string {
	if isEtcd(pod) {
		arg = strings.Replace(arg, "//127.0.0.1:", "//0.0.0.0:", 1)
	}
	match := listenFlag.FindStringSubmatch(arg)
	if match == nil {
		return arg
	}
	port, _ := strconv.Atoi(match[2]) // It has only digits.
	return match[1] + k.port(pod, port)
}

// mount returns the directory of a volume.
func (k *Kubelet) mount(ctx context.Context, p *process, volume corev1.Volume) (string, error) {
	if source := volume.PersistentVolumeClaim; source != nil {
		return k.mountClaim(ctx, client.ObjectKey{Namespace: p.pod.Namespace, Name: source.ClaimName})
	}
	dir := filepath.Join(p.dir, "volumes", volume.Name)
	if err := os.MkdirAll(dir, 0o700); err != nil || volume.Secret == nil {
		return dir, err
	}
	var secret corev1.Secret
	err := k.client.Get(ctx, client.ObjectKey{Namespace: p.pod.Namespace, Name: volume.Secret.SecretName}, &secret)
	files := secret.Data
	if len(volume.Secret.Items) > 0 {
		files = map[string][]byte{}
		for _, item := range volume.Secret.Items {
			files[item.Path] = secret.Data[item.Key]
		}
	}
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	return dir, err
}

// mountClaim provisions a volume for the claim's first pod.
func (k *Kubelet) mountClaim(ctx context.Context, key client.ObjectKey) (string, error) {
	claim := &corev1.PersistentVolumeClaim{}
	if err := k.client.Get(ctx, key, claim); err != nil {
		return "", err
	}
	dir := filepath.Join(k.dir, string(claim.UID))
	if err := os.MkdirAll(dir, 0o700); err != nil || claim.Spec.VolumeName != "" {
		return dir, err
	}
	claim.Spec.VolumeName = string(claim.UID)
	volume := &corev1.PersistentVolume{Name: claim.Spec.VolumeName, Spec: corev1.PersistentVolumeSpec{
		AccessModes: claim.Spec.AccessModes, Capacity: claim.Spec.Resources.Requests,
		ClaimRef:               &corev1.ObjectReference{Namespace: key.Namespace, Name: key.Name, UID: claim.UID},
		PersistentVolumeSource: corev1.PersistentVolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: dir}},
	}}
	return dir, errors.Join(client.IgnoreAlreadyExists(k.client.Create(ctx, volume)), k.client.Update(ctx, claim))
}
