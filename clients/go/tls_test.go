package ringdaemon

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// The server's certificate names example.com and 127.0.0.1, but not localhost.
func TestTLSSkipsOnlyTheNameAndOnlyOnLoopback(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	pin := func(_ [][]byte, chains [][]*x509.Certificate) error { return fmt.Errorf("%d chain", len(chains)) }
	for want, config := range map[string]*tls.Config{
		"404":               {RootCAs: roots},
		"unknown authority": {RootCAs: x509.NewCertPool()},
		"not yet valid":     {RootCAs: roots, Time: func() time.Time { return time.Unix(-1e6, 0) }},
		"not other.test":    {RootCAs: roots, ServerName: "other.test"},
		"1 chain":           {RootCAs: roots, VerifyPeerCertificate: pin},
		"own check":         {RootCAs: roots, VerifyConnection: func(tls.ConnectionState) error { return errors.New("own check") }},
	} {
		err := ask(Options{URLs: []string{strings.Replace(server.URL, "127.0.0.1", "localhost", 1)}, TLS: config})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	for host, skipped := range map[string]bool{"127.0.0.1": true, "::1": true, "10.0.0.5": false, "localhost.test": false} {
		if tlsFor(host, nil).InsecureSkipVerify != skipped {
			t.Errorf("%s: want skipped = %v", host, skipped)
		}
	}
}
