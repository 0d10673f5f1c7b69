package ringdaemon

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestTheConnectionForProofEndsOnlyOnPurpose(t *testing.T) {
	folder, err := os.MkdirTemp("", "proof") // that of the test may be too long for a socket
	check(t, err)
	defer os.RemoveAll(folder)
	path := filepath.Join(folder, "ring-daemon-a.sock")
	proof := &proofConnection{mode: proofAlways}
	proof.offered(path)
	expect(t, proof.query(), "&proof=always")

	daemon, err := net.Listen("unix", path)
	check(t, err)
	defer daemon.Close()
	// connect returns the daemon's end. On a slow machine the client may give up, and is asked again.
	connect := func(key string) net.Conn {
		for {
			accepted := make(chan net.Conn, 1)
			go func() {
				if conn, err := daemon.Accept(); err == nil {
					io.WriteString(conn, key)
					accepted <- conn
				}
			}()
			proof.offered(path)
			if conn := next(t, accepted); proof.query() == "&proof=always&proofKey="+key {
				return conn
			}
		}
	}
	connect(strings.Repeat("a", 32)).Close() // as a daemon that restarts
	second := connect(strings.Repeat("b", 32))
	proof.close()
	text, err := io.ReadAll(second)
	expect(t, []any{text, err}, "[[0] <nil>]")

	proof = &proofConnection{mode: proofAlways}
	third := connect(strings.Repeat("c", 32))
	proof.offered(path)
	proof = nil // as when a call outlives its worker
	runtime.GC()
	check(t, third.SetReadDeadline(time.Now().Add(100*time.Millisecond)))
	_, err = third.Read(make([]byte, 1))
	expect(t, errors.Is(err, os.ErrDeadlineExceeded), "true")
}
