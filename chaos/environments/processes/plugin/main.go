// Three small plug-ins for tests, written against the public SDK. The first argument chooses one.
package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/hashicorp/vault/sdk/database/dbplugin/v5"
	"github.com/hashicorp/vault/sdk/plugin"
)

func main() {
	// Behaves like go-plugin before 1.5, which doesn't know this variable.
	if len(os.Args) > 2 && os.Args[1] == "older" {
		os.Unsetenv("PLUGIN_UNIX_SOCKET_DIR")
	}
	switch os.Args[len(os.Args)-1] {
	case "database":
		dbplugin.ServeMultiplex(func() (interface{}, error) { return &database{}, nil })
	case "auth":
		_ = plugin.Serve(&plugin.ServeOpts{BackendFactoryFunc: newAuth})
	default:
		_ = plugin.ServeMultiplex(&plugin.ServeOpts{BackendFactoryFunc: newEngine})
	}
}

// server is the test's server of accounts, and the login there.
type server struct {
	URL      string `json:"url"`
	Username string `json:"username"`
	Password string `json:"password"`
}

func (s server) send(method, path, body string) error {
	request, err := http.NewRequest(method, s.URL+"/"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.SetBasicAuth(s.Username, s.Password)
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the server says: %s", text)
	}
	return nil
}
