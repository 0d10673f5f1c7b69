package ringdaemon

import (
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

func TestThePasswordCasesOfAllClients(t *testing.T) {
	text, err := os.ReadFile("../../ring-core/src/test/resources/client/passwords.txt")
	check(t, err)
	for _, line := range strings.Split(string(text), "\n") {
		if sides := strings.Split(line, " => "); !strings.HasPrefix(line, "#") {
			expect(t, masked(sides[0]), sides[len(sides)-1])
		}
	}
}

func TestAFailedLookupShowsNoPassword(t *testing.T) {
	server := httptest.NewServer(nil)
	server.Close()
	_, err := FindWorker(patient(t), "cameras", "rtsp://admin:secret@door", Options{URLs: []string{server.URL}})
	expect(t, []any{strings.Contains(err.Error(), "admin:***@door"), strings.Contains(err.Error(), "secret")}, "[true false]")
}
