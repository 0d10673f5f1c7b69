package ringdaemon

import "syscall"

// ownersAreKnown says whether the system tells who has the other end of a connection.
const ownersAreKnown = true

func ownerOf(file string) int64 {
	var status syscall.Stat_t
	if syscall.Stat(file, &status) != nil {
		return unknownUser
	}
	return int64(status.Uid)
}
