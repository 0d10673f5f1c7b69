package ringdaemon

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
)

func (c *Client) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	dialer := tls.Dialer{Config: tlsFor(host, c.options.TLS)}
	return dialer.DialContext(ctx, network, address)
}

// tlsFor leaves out the comparison of names on loopback: a daemon's certificate may name only the address that other hosts use.
func tlsFor(host string, given *tls.Config) *tls.Config {
	if given == nil {
		given = &tls.Config{}
	}
	loopback := host == "localhost" || net.ParseIP(host).IsLoopback()
	if !loopback || given.ServerName != "" || given.InsecureSkipVerify {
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
