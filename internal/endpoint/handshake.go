package endpoint

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
)

// A connection holds its server's certificates, parsed, and a name of two bytes can take 150.
const (
	maxHandshake = 32 << 10 // bytes from the server
	maxURIs      = 100      // in its certificates
)

var errHandshake = errors.New("the server's certificates are too large")

// handshakeConn reads at most maxHandshake bytes until the handshake is done.
type handshakeConn struct {
	net.Conn
	read int
	done bool
}

func (c *handshakeConn) Read(b []byte) (int, error) {
	if c.done {
		return c.Conn.Read(b)
	}
	if c.read >= maxHandshake {
		return 0, errHandshake
	}
	n, err := c.Conn.Read(b[:min(len(b), maxHandshake-c.read)])
	c.read += n
	return n, err
}

// secure makes the TLS handshake, and closes conn if that fails.
func (o *Options) secure(ctx context.Context, conn net.Conn, hostPort string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	host, _, _ := net.SplitHostPort(hostPort) // it was dialled
	bounded := &handshakeConn{Conn: conn}
	secured := tls.Client(bounded, &tls.Config{ServerName: host, RootCAs: o.RootCAs, MinVersion: tls.VersionTLS12, VerifyConnection: checkURIs})
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, err
	}
	bounded.done = true
	return secured, nil
}

func checkURIs(s tls.ConnectionState) error {
	n := 0
	for _, c := range s.PeerCertificates {
		if n += len(c.URIs); n > maxURIs {
			return errHandshake
		}
	}
	return nil
}
