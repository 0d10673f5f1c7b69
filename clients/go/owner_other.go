//go:build !linux

package ringdaemon

const ownersAreKnown = false

func ownerOf(string) int64 { return unknownUser }
