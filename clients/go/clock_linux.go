package ringdaemon

import (
	"syscall"
	"time"
	"unsafe"
)

// leaseClock is monotonic and, unlike the clock of package time, goes on while the host is suspended.
func leaseClock() time.Duration {
	const clockBoottime = 7
	var now syscall.Timespec
	if _, _, failure := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&now)), 0); failure != 0 {
		panic("ringdaemon: can't read CLOCK_BOOTTIME: " + failure.Error()) // every kernel that Go supports has it
	}
	return time.Duration(now.Nano())
}
