package ringdaemon

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	userOfImage = 65532
	notAccepted = -1 // the server hasn't accepted the connection yet
	unknownUser = -2

	// gVisor lists a connection only once the server has accepted it.
	unlistedPatience = 500 * time.Millisecond
)

// checkOwner keeps a token that the library has found by itself from the programs of other users, which can listen on the port of a
// stopped daemon. It waits until the server has accepted the connection, because only then does Linux show its user.
func checkOwner(ctx context.Context, connection net.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	user, began := userOfPeer(connection), time.Now()
	for pause := time.Millisecond; user == notAccepted || user == unknownUser && time.Since(began) < unlistedPatience; pause = min(2*pause, 100*time.Millisecond) {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
			user = userOfPeer(connection)
		}
	}
	program := fmt.Sprint("of the user ", user)
	switch {
	case user == unknownUser:
		program = "whose user Linux doesn't show"
	case user == overflowUser():
		program = "of the user nobody, or of any user outside this user namespace (as with PrivateUsers=yes, or in a rootless container)"
	case mayRunDaemon(user):
		return nil
	}
	return fmt.Errorf("the port belongs to a program %s, so it doesn't get this host's token. "+
		"If it is your daemon, name the token's file in RING_DAEMON_TOKEN_FILE. Otherwise stop that program", program)
}

// overflowUser is the ID that Linux shows for every user outside this user namespace, so that it can stand for anybody.
func overflowUser() int64 {
	text, _ := os.ReadFile("/proc/sys/kernel/overflowuid")
	if user, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil {
		return user
	}
	return 65534
}

func mayRunDaemon(user int64) bool {
	passwd, _ := os.ReadFile("/etc/passwd")
	for _, row := range strings.Split(string(passwd), "\n") {
		if fields := strings.Split(row, ":"); len(fields) > 2 && fields[0] == "ring-daemon" && fields[2] == strconv.FormatInt(user, 10) {
			return true
		}
	}
	return user == 0 || user == userOfImage || user == int64(os.Geteuid()) || user == ownerOf("/etc/ring-daemon/http.auth")
}

// userOfPeer counts only an end that is open, because Linux shows a closed one as root's.
// A table that changes while it is read can skip a row, so it looks twice.
func userOfPeer(connection net.Conn) int64 {
	for _, table := range []string{"tcp6", "tcp", "tcp6", "tcp"} {
		ends := ": " + asInTable(connection.RemoteAddr(), table) + " " + asInTable(connection.LocalAddr(), table)
		if user := userIn("/proc/self/net/"+table, ends); user != unknownUser {
			return user
		}
	}
	return unknownUser
}

func userIn(table, ends string) int64 {
	file, err := os.Open(table)
	if err != nil {
		return unknownUser
	}
	defer file.Close()
	established, halfOpen := ends+" 01 ", ends+" 03 "
	for rows := bufio.NewScanner(file); rows.Scan(); {
		if row := rows.Text(); strings.Contains(row, established) || strings.Contains(row, halfOpen) {
			fields := strings.Fields(row)
			user, err := strconv.ParseInt(fields[7], 10, 64)
			if inode := fields[9]; inode == "0" || err != nil {
				return notAccepted
			}
			return user
		}
	}
	return unknownUser
}

// asInTable writes an address as Linux does: in words of 32 bits, each in the order of the processor.
func asInTable(address net.Addr, table string) string {
	end := address.(*net.TCPAddr)
	ip := end.IP.To16()
	if short := ip.To4(); short != nil && table == "tcp" {
		ip = short
	}
	text := ""
	for ; len(ip) > 0; ip = ip[4:] {
		text += fmt.Sprintf("%08X", binary.NativeEndian.Uint32(ip))
	}
	return fmt.Sprintf("%s:%04X", text, end.Port)
}
