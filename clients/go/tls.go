package ringdaemon

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
)

// tlsSource is the program's configuration, or else the files that the environment names.
type tlsSource struct {
	given                     *tls.Config
	caFile, certFile, keyFile string
}

func tlsSourceOf(given *tls.Config) tlsSource {
	if given != nil {
		return tlsSource{given: given}
	}
	return tlsSource{nil, os.Getenv("RING_DAEMON_CA_FILE"), os.Getenv("RING_DAEMON_CERT_FILE"), os.Getenv("RING_DAEMON_KEY_FILE")}
}

func (s tlsSource) hasCertificate() bool {
	return s.certFile != "" || s.given != nil && (len(s.given.Certificates) > 0 || s.given.GetClientCertificate != nil)
}

// load reads the files for each connection, so that they can be replaced.
func (s tlsSource) load() (*tls.Config, error) {
	if s.given != nil {
		return s.given.Clone(), nil
	}
	config := &tls.Config{}
	if s.caFile != "" {
		text, err := os.ReadFile(s.caFile)
		if err != nil {
			return nil, fmt.Errorf("can't read RING_DAEMON_CA_FILE: %w", err)
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s must contain a certificate in PEM format", s.caFile)
		}
	}
	if (s.certFile == "") != (s.keyFile == "") {
		return nil, errors.New("set RING_DAEMON_CERT_FILE and RING_DAEMON_KEY_FILE together")
	}
	if s.certFile != "" {
		pair, err := tls.LoadX509KeyPair(s.certFile, s.keyFile)
		if err != nil {
			return nil, fmt.Errorf("can't use the certificate %s with the key %s: %w", s.certFile, s.keyFile, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

func (d *daemon) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	config, err := d.tls.load()
	if err != nil {
		return nil, setupError{err}
	}
	// A program that asked for http on loopback and named no CA checks the daemon no more than it would without TLS.
	if d.base.Scheme == "http" && d.loopback && isLoopback(host) && config.RootCAs == nil && config.ServerName == "" {
		config.InsecureSkipVerify = true
	}
	secure := tls.Dialer{Config: tlsFor(host, config)}
	return secure.DialContext(ctx, network, address)
}

// tlsFor leaves out the comparison of names on loopback: a daemon's certificate may name only the address that other hosts use.
func tlsFor(host string, given *tls.Config) *tls.Config {
	if given == nil {
		given = &tls.Config{}
	}
	if !isLoopback(host) || given.ServerName != "" || given.InsecureSkipVerify {
		return given
	}
	// Go can only turn off all checks, so the others are made here, also those of the caller.
	config := given.Clone()
	config.InsecureSkipVerify, config.VerifyPeerCertificate = true, nil
	config.VerifyConnection = func(state tls.ConnectionState) (err error) {
		options := x509.VerifyOptions{Roots: given.RootCAs, Intermediates: x509.NewCertPool()}
		if given.Time != nil {
			options.CurrentTime = given.Time()
		}
		var raw [][]byte
		for _, certificate := range state.PeerCertificates {
			options.Intermediates.AddCert(certificate)
			raw = append(raw, certificate.Raw)
		}
		state.VerifiedChains, err = state.PeerCertificates[0].Verify(options)
		if err == nil && given.VerifyPeerCertificate != nil {
			err = given.VerifyPeerCertificate(raw, state.VerifiedChains)
		}
		if err == nil && given.VerifyConnection != nil {
			err = given.VerifyConnection(state)
		}
		return err
	}
	return config
}
