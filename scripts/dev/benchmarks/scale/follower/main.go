// Follows the ring "default" of the daemon at a URL, and looks up a key after each change, until its input ends.
package main

import (
	"context"
	"io"
	"os"

	"ring-daemon.local/ringdaemon"
)

func main() {
	lookUp := func(_, after *ringdaemon.Ring) { _, _ = after.Owner("key") }
	ringdaemon.Follow(context.Background(), "default", ringdaemon.Options{URLs: os.Args[1:], OnChange: lookUp})
	_, _ = io.Copy(io.Discard, os.Stdin)
}
