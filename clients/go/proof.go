package ringdaemon

import (
	"errors"
	"io"
	"net"
	"regexp"
	"sync"
	"time"
)

const (
	proofAlways  = "always"
	proofTimeout = 500 * time.Millisecond
)

var (
	proofPath = regexp.MustCompile(`^/(.*/)?ring-daemon-[\w-]+\.sock$`)
	proofKey  = regexp.MustCompile(`^[0-9a-f]{32}$`)

	// openProofs keeps the connections from the garbage collector, which would close them. A call can outlive its worker.
	openProofs sync.Map
)

// proofConnection is a worker's connection to its daemon's Unix socket. Its end tells the daemon that this process has ended,
// and the work moves at once (docs/pool-protocol.md). So once its key is known, it is closed only when no work runs, or after
// the daemon has closed its side. Any goroutine can use it.
type proofConnection struct {
	mutex sync.Mutex
	mode  string   // empty if the worker wants no quick failover, or has left
	conn  net.Conn // nil if there is none
	key   string   // of conn
}

// query is what to add to that of a renewal.
func (p *proofConnection) query() string {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	switch {
	case p.mode == "":
		return ""
	case p.conn == nil:
		return "&proof=" + p.mode
	}
	return "&proof=" + p.mode + "&proofKey=" + p.key
}

// offered connects to the socket that an answer has named. If that fails, as on another host, the lease decides.
func (p *proofConnection) offered(path string) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	// The offer may come from another daemon, so an open connection stays.
	if p.mode == "" || !proofPath.MatchString(path) || p.isOpenAtDaemon() {
		return
	}
	p.discard()
	conn, err := net.DialTimeout("unix", path, proofTimeout)
	if err != nil {
		return
	}
	p.conn = conn
	openProofs.Store(conn, nil)
	if p.key, _ = p.read(proofTimeout); !proofKey.MatchString(p.key) {
		p.discard()
	}
}

func (p *proofConnection) isOpenAtDaemon() bool {
	if p.conn == nil {
		return false
	}
	_, err := p.read(10 * time.Millisecond)
	return !errors.Is(err, io.EOF)
}

func (p *proofConnection) read(limit time.Duration) (string, error) {
	_ = p.conn.SetReadDeadline(time.Now().Add(limit)) // it fails only if Read does too
	bytes := make([]byte, 64)
	count, err := p.conn.Read(bytes)
	return string(bytes[:count]), err
}

// close must be called only once no work runs. The byte tells the daemon that this is no crash.
func (p *proofConnection) close() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.mode = ""; p.conn != nil {
		_, _ = p.conn.Write([]byte{0}) // the daemon may have closed its side
	}
	p.discard()
}

func (p *proofConnection) discard() {
	if p.conn != nil {
		openProofs.Delete(p.conn)
		p.conn.Close()
		p.conn = nil
	}
}
