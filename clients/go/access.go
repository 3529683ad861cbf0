package lts

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

func (o ClientOptions) credentials() (dial []grpc.DialOption, err error) {
	if o.Access != "" && o.TLS == nil {
		if o.TLS, err = folderTLS(o.Access); err != nil {
			return nil, err
		}
	}
	if o.Access != "" && o.Token == nil {
		if o.Token, err = fileToken(filepath.Join(o.Access, "token")); err != nil {
			return nil, err
		}
	}
	if o.Token != nil {
		dial = append(dial, grpc.WithPerRPCCredentials(bearer(o.Token)))
	}
	transport := insecure.NewCredentials()
	if o.TLS != nil {
		transport = credentials.NewTLS(o.TLS)
	}
	return append(dial, grpc.WithTransportCredentials(transport)), nil
}

func folderTLS(folder string) (*tls.Config, error) {
	authority, err := os.ReadFile(filepath.Join(folder, "ca.crt"))
	if err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "server.lts.internal"}
	if !config.RootCAs.AppendCertsFromPEM(authority) {
		return nil, fmt.Errorf("ca.crt in %s has no certificate", folder)
	}
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(filepath.Join(folder, "tls.crt"), filepath.Join(folder, "tls.key"))
		if os.IsNotExist(err) {
			err = nil
		}
		return &pair, err
	}
	return config, nil
}

func fileToken(path string) (bearer, error) {
	first, err := os.ReadFile(path)
	var last atomic.Pointer[[]byte]
	last.Store(&first)
	return func(context.Context) (string, error) {
		// The file can be empty or missing while it is being replaced.
		if text, _ := os.ReadFile(path); len(text) > 0 {
			last.Store(&text)
		}
		return string(*last.Load()), nil
	}, err
}

type bearer func(context.Context) (string, error)

func (b bearer) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	token, err := b(ctx)
	return map[string]string{"authorization": "Bearer " + strings.TrimSpace(token)}, err
}

func (bearer) RequireTransportSecurity() bool { return true }
