package main

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ovh/kmip-go/kmipclient"
)

// load prints the requests a second of several connections, and panics if one fails.
// "fill" creates the keys with the numbers from `keys` up to `limit`. The others run for `limit` milliseconds.
func load(kind string, connections, keys, limit int) {
	name := func(number int) string { return fmt.Sprint("key-", number) }
	clients := make([]*kmipclient.Client, connections)
	for at := range clients {
		clients[at] = dial(2)
	}
	var ids []string
	for kind == "get" && len(ids) < keys {
		ids = append(ids, clients[0].Create().AES(256, usage).MustExec().UniqueIdentifier)
	}
	var count atomic.Int64
	var running sync.WaitGroup
	start := time.Now()
	for _, c := range clients {
		running.Add(1)
		go func() {
			defer running.Done()
			for kind == "fill" || time.Since(start).Milliseconds() < int64(limit) {
				number := keys + int(count.Add(1)) - 1
				switch kind {
				case "get":
					same(len(keyOf(c, ids[number%keys])), 32)
				case "create":
					c.Create().AES(256, usage).MustExec()
				case "locate":
					only(c.Locate().WithName(name(rand.IntN(keys))))
				case "fill":
					if number >= limit {
						return
					}
					c.Create().AES(256, usage).WithName(name(number)).MustExec()
				}
			}
		}()
	}
	running.Wait()
	fmt.Println(float64(count.Load()) / time.Since(start).Seconds())
}
