package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/helper/wrapping"
	"github.com/hashicorp/vault/sdk/logical"
)

// engine stores notes, which it caches as real plug-ins do, and issues accounts at a server.
type engine struct {
	*framework.Backend
	notes   map[string]map[string]interface{}
	lock    sync.Mutex
	started string
}

func newEngine(ctx context.Context, config *logical.BackendConfig) (logical.Backend, error) {
	e := &engine{notes: map[string]map[string]interface{}{}, started: rand.Text()}
	notes := path("notes/(?P<name>.*[^/])", handlers{"read": e.read, "create": e.write, "update": e.write, "delete": e.write})
	notes.ExistenceCheck = func(ctx context.Context, r *logical.Request, _ *framework.FieldData) (bool, error) {
		entry, err := r.Storage.Get(ctx, r.Path)
		return entry != nil, err
	}
	hello := handlers{"read": func(context.Context, *logical.Request, string) (*logical.Response, error) {
		return data("hello", "world"), nil
	}}
	e.Backend = &framework.Backend{
		BackendType:  logical.TypeLogical,
		Help:         "Notes and accounts.",
		PathsSpecial: &logical.Paths{Unauthenticated: []string{"public/*"}, Root: []string{"admin", "public/admin"}},
		PeriodicFunc: func(ctx context.Context, r *logical.Request) error {
			return store(ctx, r.Storage, "notes/periodic", map[string]bool{"ran": true})
		},
		Secrets: []*framework.Secret{{Type: "account", Revoke: revoke, Renew: renew}},
		Paths: []*framework.Path{
			notes,
			path("notes/(?P<name>.*/)?", handlers{"list": func(ctx context.Context, r *logical.Request, _ string) (*logical.Response, error) {
				keys, err := r.Storage.List(ctx, r.Path)
				return logical.ListResponse(keys), err
			}}),
			path("config", handlers{"update": func(ctx context.Context, r *logical.Request, _ string) (*logical.Response, error) {
				return nil, store(ctx, r.Storage, "config", r.Data)
			}}),
			path("creds/(?P<name>.+)", handlers{"read": e.issue}),
			path("self", handlers{"read": e.describe}),
			path("fault/(?P<name>.+)", handlers{"read": fault}),
			path("public/hello", hello),
			path("public/admin", hello),
			path("admin", hello),
		},
	}
	return e, e.Setup(ctx, config)
}

func (e *engine) read(ctx context.Context, r *logical.Request, name string) (*logical.Response, error) {
	e.lock.Lock()
	defer e.lock.Unlock()
	note, isCached := e.notes[name]
	if !isCached && !load(ctx, r.Storage, r.Path, &note) {
		return nil, nil
	}
	e.notes[name] = note
	return &logical.Response{Data: note}, nil
}

func (e *engine) write(ctx context.Context, r *logical.Request, name string) (*logical.Response, error) {
	e.lock.Lock()
	defer e.lock.Unlock()
	delete(e.notes, name)
	if r.Operation == logical.DeleteOperation {
		return nil, r.Storage.Delete(ctx, r.Path)
	}
	return nil, store(ctx, r.Storage, r.Path, r.Data)
}

func (e *engine) issue(ctx context.Context, r *logical.Request, ttl string) (*logical.Response, error) {
	name, password := "account-"+rand.Text(), rand.Text()
	if err := serverOf(ctx, r).send("POST", name, password); err != nil {
		return nil, err
	}
	response := e.Secret("account").Response(
		map[string]interface{}{"username": name, "password": password},
		map[string]interface{}{"username": name},
	)
	response.Secret.TTL, _ = time.ParseDuration(ttl)
	return response, nil
}

func revoke(ctx context.Context, r *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	return nil, serverOf(ctx, r).send("DELETE", r.Secret.InternalData["username"].(string), "")
}

func renew(ctx context.Context, r *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	r.Secret.MaxTTL = 3 * time.Hour
	// The note "renewal" sets the TTL, and is returned.
	var note map[string]interface{}
	if load(ctx, r.Storage, "notes/renewal", &note) {
		r.Secret.TTL, _ = time.ParseDuration(fmt.Sprint(note["ttl"]))
	}
	return &logical.Response{Secret: r.Secret, Data: note}, nil
}

func serverOf(ctx context.Context, r *logical.Request) (s server) {
	load(ctx, r.Storage, "config", &s)
	return s
}

// describe reports what the plug-in gets to see.
func (e *engine) describe(_ context.Context, r *logical.Request, _ string) (*logical.Response, error) {
	_, err := os.Stat(fmt.Sprint(r.Data["file"]))
	id, isGiven := r.Data["entity"].(string)
	if !isGiven {
		id = r.EntityID
	}
	entity, _ := e.System().EntityInfo(id)
	return &logical.Response{Data: map[string]interface{}{
		"started": e.started, "env": os.Environ(), "sees_file": err == nil, "token": r.ClientToken, "entity": entity.GetName(),
	}}, nil
}

// What "fault/state" reports, so that a scenario can see that its fault has happened.
var (
	process       = fmt.Sprint(time.Now().UnixNano())
	hangs, floods atomic.Int32
)

func fault(ctx context.Context, r *logical.Request, name string) (*logical.Response, error) {
	switch name {
	case "state":
		return &logical.Response{Data: map[string]interface{}{"process": process, "hang": hangs.Load(), "flood": floods.Load()}}, nil
	case "crash":
		os.Exit(7)
	case "hang":
		hangs.Add(1)
		time.Sleep(time.Hour)
	case "flood":
		floods.Add(1)
		for range 8 {
			go func() {
				for {
					fmt.Println(strings.Repeat("x", 4096))
				}
			}()
			go func() {
				for {
					_, _ = r.Storage.Get(context.Background(), "config")
				}
			}()
		}
	case "huge":
		return data("text", strings.Repeat("x", 5<<20)), nil
	case "token":
		return &logical.Response{Auth: &logical.Auth{Policies: []string{"default"}}}, nil
	case "wrap":
		return &logical.Response{Data: data("a", "b").Data, WrapInfo: &wrapping.ResponseWrapInfo{TTL: time.Minute}}, nil
	case "page":
		return &logical.Response{Data: map[string]interface{}{
			logical.HTTPStatusCode: 202, logical.HTTPContentType: "text/html", logical.HTTPRawBody: []byte("<p>hello</p>"),
		}}, nil
	case "status":
		status, _ := strconv.Atoi(fmt.Sprint(r.Data["status"]))
		return nil, logical.CodedError(status, "not now")
	case "refuse":
		return logical.ErrorResponse("%v is not allowed", r.Data["word"]), nil
	}
	return data("fault", name), nil
}

type handlers map[logical.Operation]func(context.Context, *logical.Request, string) (*logical.Response, error)

func path(pattern string, all handlers) *framework.Path {
	callbacks := map[logical.Operation]framework.OperationFunc{}
	for operation, handle := range all {
		callbacks[operation] = func(ctx context.Context, r *logical.Request, d *framework.FieldData) (*logical.Response, error) {
			return handle(ctx, r, d.Get("name").(string))
		}
	}
	fields := map[string]*framework.FieldSchema{"name": {Type: framework.TypeString}}
	return &framework.Path{Pattern: pattern, Fields: fields, Callbacks: callbacks, TakesArbitraryInput: true}
}

func data(name, value string) *logical.Response {
	return &logical.Response{Data: map[string]interface{}{name: value}}
}

func store(ctx context.Context, s logical.Storage, key string, value interface{}) error {
	entry, err := logical.StorageEntryJSON(key, value)
	if err != nil {
		return err
	}
	return s.Put(ctx, entry)
}

func load(ctx context.Context, s logical.Storage, key string, into interface{}) bool {
	entry, err := s.Get(ctx, key)
	if err != nil {
		panic(err)
	}
	return entry != nil && entry.DecodeJSON(into) == nil
}
