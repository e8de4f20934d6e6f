// A load generator on Vault's official client library, and on the stock gRPC library. It reads a plan as JSON, and
// prints a result as JSON. `bench/load/go-load.ts` describes both.
package main

import (
	"crypto/tls"
	"encoding/json"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

type Plan struct {
	URLs        []string
	CAFile      string
	Token       string
	Certificate string
	PrivateKey  string
	Client      string
	Path        string
	Body        string
	Keys        int
	Workers     int
	Seconds     float64
	Count       int64
	Descriptors string
}

type Result struct {
	Operations int     `json:"operations"`
	Errors     int     `json:"errors"`
	FirstError string  `json:"firstError"`
	Seconds    float64 `json:"seconds"`
	P50Ms      float64 `json:"p50Ms"`
	P99Ms      float64 `json:"p99Ms"`
	Transport  string  `json:"transport"`
}

// A Request sends what the plan says for one key.
type Request func(key int) error

// The protocol and TLS group of the last connection. Rates are only comparable if these are equal.
var transport atomic.Value

func main() {
	var plan Plan
	check(json.NewDecoder(os.Stdin).Decode(&plan))
	clients := map[string]func(Plan) Request{"open": open, "new": connecting, "rush": rush, "grpc": overGRPC}
	result := run(plan, clients[plan.Client](plan))
	result.Transport, _ = transport.Load().(string)
	check(json.NewEncoder(os.Stdout).Encode(result))
}

// Each worker sends its next request when its last one is answered, until the time or the count is reached.
func run(plan Plan, request Request) (result Result) {
	var workers sync.WaitGroup
	var lock sync.Mutex
	var sent atomic.Int64
	var times []float64
	first := rand.IntN(plan.Keys)
	start := time.Now()
	for range plan.Workers {
		workers.Go(func() {
			for n := sent.Add(1); n <= plan.Count || time.Since(start).Seconds() < plan.Seconds; n = sent.Add(1) {
				began := time.Now()
				err := request((first + int(n)) % plan.Keys)
				lock.Lock()
				if err == nil {
					times = append(times, time.Since(began).Seconds()*1000)
				} else if result.Errors++; result.Errors == 1 {
					result.FirstError = err.Error()
				}
				lock.Unlock()
			}
		})
	}
	workers.Wait()
	result.Seconds = time.Since(start).Seconds()
	result.Operations = len(times)
	if slices.Sort(times); len(times) > 0 {
		result.P50Ms = times[len(times)/2]
		result.P99Ms = times[len(times)*99/100]
	}
	return result
}

func noteTransport(state tls.ConnectionState) error {
	transport.Store(state.NegotiatedProtocol + " with " + state.CurveID.String())
	return nil
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
