package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/vault/api"
)

// A service, whose requests share one connection.
func open(plan Plan) Request {
	client, _ := newClient(plan, tlsConfig(plan), plan.URLs[0])
	client.SetMaxRetries(0)
	return func(key int) error { return send(client, plan, key) }
}

// A command, which connects for one request.
func connecting(plan Plan) Request {
	trust := tlsConfig(plan)
	return func(key int) error {
		client, connections := newClient(plan, trust, plan.URLs[0])
		defer connections.CloseIdleConnections()
		client.SetMaxRetries(0)
		return send(client, plan, key)
	}
}

// A starting program, with its own address and the library's retries. It logs in, and reads five secrets.
func rush(plan Plan) Request {
	trust := tlsConfig(plan)
	var body map[string]any
	check(json.Unmarshal([]byte(plan.Body), &body))
	var started atomic.Int64
	return func(key int) error {
		client, connections := newClient(plan, trust, plan.URLs[key%len(plan.URLs)])
		defer connections.CloseIdleConnections()
		number := started.Add(1)
		address := &net.TCPAddr{IP: net.IPv4(127, 1, byte(number/250), byte(1+number%250))}
		connections.DialContext = (&net.Dialer{LocalAddr: address, Timeout: 30 * time.Second}).DialContext
		client.ClearToken()
		login, err := client.Logical().Write("auth/jwt/login", body)
		if err != nil {
			return err
		}
		if login == nil || login.Auth == nil {
			return fmt.Errorf("%s answered a login without a token: %+v", client.Address(), login)
		}
		client.SetToken(login.Auth.ClientToken)
		for n := range 5 {
			path := pathOf(plan, (key*5+n)%plan.Keys)
			if secret, err := client.Logical().Read(path); secret == nil {
				return fmt.Errorf("cannot read %s: %v", path, err)
			}
		}
		return nil
	}
}

// The response is not decoded, which leaves more of the shared cores to the servers.
func send(client *api.Client, plan Plan, key int) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var response *api.Response
	var err error
	if plan.Body == "" {
		response, err = client.Logical().ReadRawWithContext(ctx, pathOf(plan, key))
	} else {
		response, err = client.Logical().WriteRawWithContext(ctx, pathOf(plan, key), []byte(plan.Body))
	}
	if response != nil {
		defer response.Body.Close()
	}
	if err == nil {
		_, err = io.Copy(io.Discard, response.Body)
	}
	return err
}

func pathOf(plan Plan, key int) string {
	return strings.Replace(plan.Path, "{key}", strconv.Itoa(key), 1)
}

func newClient(plan Plan, trust *tls.Config, url string) (*api.Client, *http.Transport) {
	config := api.DefaultConfig()
	config.Address = url
	// With a timeout of its own, the library cancels a raw write before its response is read.
	config.Timeout = 0
	connections := config.HttpClient.Transport.(*http.Transport)
	connections.TLSClientConfig.RootCAs = trust.RootCAs
	connections.TLSClientConfig.Certificates = trust.Certificates
	connections.TLSClientConfig.VerifyConnection = trust.VerifyConnection
	client := must(api.NewClient(config))
	client.SetToken(plan.Token)
	return client, connections
}

func tlsConfig(plan Plan) *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool(), VerifyConnection: noteTransport}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(plan.CAFile)))
	if plan.Certificate != "" {
		config.Certificates = []tls.Certificate{must(tls.X509KeyPair([]byte(plan.Certificate), []byte(plan.PrivateKey)))}
	}
	return config
}
