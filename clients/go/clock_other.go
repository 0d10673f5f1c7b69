//go:build !linux

package ringdaemon

import "time"

var clockStart = time.Now()

// leaseClock is monotonic. On some systems it stands still while the host is suspended.
func leaseClock() time.Duration { return time.Since(clockStart) }
