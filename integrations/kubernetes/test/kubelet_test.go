package test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// sandbox does for a pod what a kubelet does: volumes are folders, and containers are processes whose
// arguments name these folders in place of the mounts.
type sandbox struct {
	pod     *corev1.Pod
	dir, ip string
	// network are pairs of old and new text, for what the pod's network and the cluster's DNS would do.
	network []string
}

// local translates paths and addresses in text from the container's to this machine's.
func (s *sandbox) local(c *corev1.Container, text string) string {
	pairs := slices.Clone(s.network)
	for _, name := range []string{operatorName, "cloudlicenses-seat", "cloudlicenses"} {
		pairs = append(pairs, "/usr/bin/"+name, programs[name])
	}
	for _, mount := range c.VolumeMounts {
		pairs = append(pairs, mount.MountPath, s.folder(mount.Name))
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// folder returns that of a volume. A claim's lies beside the pod's own folder, where other pods find it.
func (s *sandbox) folder(volume string) string {
	for _, v := range s.pod.Spec.Volumes {
		if v.Name == volume && v.PersistentVolumeClaim != nil {
			return filepath.Join(filepath.Dir(s.dir), v.PersistentVolumeClaim.ClaimName)
		}
	}
	return filepath.Join(s.dir, volume)
}

func (s *sandbox) secret(name string) (map[string][]byte, error) {
	var secret corev1.Secret
	err := kube.Get(ctx, client.ObjectKey{Namespace: s.pod.Namespace, Name: name}, &secret)
	return secret.Data, err
}

// mount brings the volumes up to date.
func (s *sandbox) mount() error {
	for _, volume := range s.pod.Spec.Volumes {
		files, err := s.files(&volume)
		dir := s.folder(volume.Name)
		if err := errors.Join(err, os.MkdirAll(dir, 0o755)); err != nil {
			return err
		}
		for name, content := range files {
			path := filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path+"~", content, 0o440), os.Rename(path+"~", path)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *sandbox) files(volume *corev1.Volume) (map[string][]byte, error) {
	files := map[string][]byte{}
	switch {
	case volume.Secret != nil:
		return s.secret(volume.Secret.SecretName)
	case volume.ConfigMap != nil:
		var config corev1.ConfigMap
		if err := kube.Get(ctx, client.ObjectKey{Namespace: s.pod.Namespace, Name: volume.ConfigMap.Name}, &config); err != nil {
			return nil, err
		}
		for name, text := range config.Data {
			files[name] = []byte(s.local(&s.pod.Spec.Containers[0], text))
		}
	case volume.Projected != nil:
		for _, source := range volume.Projected.Sources {
			data, err := s.secret(source.Secret.Name)
			if err != nil {
				return nil, err
			}
			for _, item := range source.Secret.Items {
				if content, ok := data[item.Key]; ok {
					files[item.Path] = content
				} else if source.Secret.Optional == nil {
					return nil, fmt.Errorf("the Secret %s lacks %s", source.Secret.Name, item.Key)
				}
			}
		}
	}
	return files, nil
}

func (s *sandbox) start(c *corev1.Container) (*process, error) {
	if err := s.mount(); err != nil {
		return nil, err
	}
	return s.exec(c, slices.Concat(c.Command, c.Args)...)
}

// exec runs a command with a container's variables.
func (s *sandbox) exec(c *corev1.Container, command ...string) (*process, error) {
	fields := map[string]string{"metadata.name": s.pod.Name, "metadata.uid": string(s.pod.UID), "status.podIP": s.ip}
	var env, known, argv []string
	expand := func(text string) string { return s.local(c, strings.NewReplacer(known...).Replace(text)) }
	for _, e := range c.Env {
		value := expand(e.Value)
		if from := e.ValueFrom; from != nil && from.FieldRef != nil {
			value = fields[from.FieldRef.FieldPath]
		} else if from != nil {
			data, err := s.secret(from.SecretKeyRef.Name)
			if err != nil {
				return nil, err
			}
			value = string(data[from.SecretKeyRef.Key])
		}
		env, known = append(env, e.Name+"="+value), append(known, "$("+e.Name+")", value)
	}
	for _, arg := range command {
		argv = append(argv, expand(arg))
	}
	return spawn(env, argv...), nil
}

// prober verifies no certificate, like the kubelet.
var prober = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
	TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true,
}}

func (s *sandbox) probe(c *corev1.Container, probe *corev1.Probe) error {
	if probe.Exec != nil {
		p, err := s.exec(c, probe.Exec.Command...)
		if err != nil {
			return err
		}
		return p.wait()
	}
	get := probe.HTTPGet
	port := c.Ports[slices.IndexFunc(c.Ports, func(p corev1.ContainerPort) bool { return p.Name == get.Port.StrVal })]
	res, err := prober.Get(fmt.Sprintf("%s://%s:%d%s", strings.ToLower(string(get.Scheme)), s.ip, port.ContainerPort, get.Path))
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s of %s: %s", get.Path, s.pod.Name, res.Status)
	}
	return nil
}
