// Package webhookcert gives the webhook a certificate, so that it needs no cert-manager and no manifest
// contains a private key.
package webhookcert

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

const (
	life        = 10 * 365 * 24 * time.Hour
	renewBefore = 30 * 24 * time.Hour
	// period is how long the webhook can be unreachable after its configuration was replaced.
	period = 5 * time.Second
)

// Keeper keeps a self-signed certificate in a Secret that all replicas share, and makes the API server
// trust it. Name is that of the Service and the MutatingWebhookConfiguration; the Secret's ends in -webhook.
type Keeper struct {
	Client          client.Client // without a cache
	Namespace, Name string

	current atomic.Pointer[tls.Certificate]
}

// Start implements manager.Runnable.
func (k *Keeper) Start(ctx context.Context) error {
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		if err := k.ensure(ctx); err != nil && ctx.Err() == nil {
			log.FromContext(ctx).Error(err, "keep the webhook's certificate")
		}
	}, period)
	return nil
}

// NeedLeaderElection is false, since every replica serves the webhook.
func (*Keeper) NeedLeaderElection() bool { return false }

// Certificate is for tls.Config.GetCertificate.
func (k *Keeper) Certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	if cert := k.current.Load(); cert != nil {
		return cert, nil
	}
	return nil, errors.New("the webhook has no certificate yet")
}

// Ready is a readiness check.
func (k *Keeper) Ready(*http.Request) error {
	_, err := k.Certificate(nil)
	return err
}

func (k *Keeper) ensure(ctx context.Context) error {
	host := k.Name + "." + k.Namespace + ".svc"
	secret := &corev1.Secret{Namespace: k.Namespace, Name: k.Name + "-webhook"}
	parse := func() (tls.Certificate, error) {
		return tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
	}
	// Of replicas that write at once one succeeds, and the others read its certificate next time.
	_, err := controllerutil.CreateOrUpdate(ctx, k.Client, secret, func() (err error) {
		if cert, bad := parse(); bad != nil || time.Until(cert.Leaf.NotAfter) < renewBefore || cert.Leaf.VerifyHostname(host) != nil {
			secret.Data, err = selfSigned(host)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("secret %s: %w", secret.Name, err)
	}
	cert, err := parse()
	if err != nil {
		return err
	}
	if err := k.publish(ctx, secret.Data[corev1.TLSCertKey]); err != nil {
		return fmt.Errorf("MutatingWebhookConfiguration %s: %w", k.Name, err)
	}
	k.current.Store(&cert)
	return nil
}

func (k *Keeper) publish(ctx context.Context, certificate []byte) error {
	var config admissionv1.MutatingWebhookConfiguration
	if err := k.Client.Get(ctx, client.ObjectKey{Name: k.Name}, &config); err != nil {
		return err
	}
	before, changed := config.DeepCopy(), false
	for i := range config.Webhooks {
		bundle := &config.Webhooks[i].ClientConfig.CABundle
		changed = changed || !bytes.Equal(*bundle, certificate)
		*bundle = certificate
	}
	if !changed {
		return nil
	}
	return k.Client.Patch(ctx, &config, client.StrategicMergeFrom(before))
}

func selfSigned(host string) (map[string][]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "cloudlicenses-operator"}, DNSNames: []string{host},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(life),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return map[string][]byte{
		corev1.TLSCertKey:       pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}),
		corev1.TLSPrivateKeyKey: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
	}, nil
}
