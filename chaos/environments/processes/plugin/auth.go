package main

import (
	"context"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

type person struct {
	Word     string   `json:"word"`
	Policies []string `json:"policies"`
	Groups   []string `json:"groups"`
	Period   int      `json:"period"`
	MaxTTL   int      `json:"max_ttl"`
	Status   int      `json:"status"`
	// Refresh is the token that a renewal must present. Each renewal appends a "+" to it.
	Refresh string `json:"refresh"`
}

// newAuth lets people log in with a word.
func newAuth(ctx context.Context, config *logical.BackendConfig) (logical.Backend, error) {
	b := &framework.Backend{
		BackendType:  logical.TypeCredential,
		PathsSpecial: &logical.Paths{Unauthenticated: []string{"login/*", "greeting"}},
		AuthRenew: func(ctx context.Context, r *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
			var p person
			if !load(ctx, r.Storage, "people/"+r.Auth.InternalData["name"].(string), &p) {
				return logical.ErrorResponse("the person has left"), nil
			}
			if p.Status != 0 {
				return nil, logical.CodedError(p.Status, "busy with "+p.Word)
			}
			refresh, _ := r.Auth.InternalData["refresh"].(string)
			if p.Refresh != "" && p.Refresh != refresh {
				return logical.ErrorResponse("the refresh token was used"), nil
			}
			r.Auth.InternalData["refresh"] = refresh + "+"
			if p.MaxTTL != 0 {
				r.Auth.MaxTTL = time.Duration(p.MaxTTL) * time.Second
				r.Auth.TTL = r.Auth.MaxTTL / 2
			}
			return &logical.Response{Auth: r.Auth}, nil
		},
		Paths: []*framework.Path{
			path("greeting", handlers{"read": func(context.Context, *logical.Request, string) (*logical.Response, error) {
				return data("hello", "anybody"), nil
			}}),
			path("people/(?P<name>.+)", handlers{
				"update": func(ctx context.Context, r *logical.Request, name string) (*logical.Response, error) {
					return nil, store(ctx, r.Storage, "people/"+name, r.Data)
				},
				"delete": func(ctx context.Context, r *logical.Request, name string) (*logical.Response, error) {
					return nil, r.Storage.Delete(ctx, "people/"+name)
				},
			}),
			path("login/(?P<name>.+)", handlers{"update": login}),
		},
	}
	return b, b.Setup(ctx, config)
}

func login(ctx context.Context, r *logical.Request, name string) (*logical.Response, error) {
	var p person
	if !load(ctx, r.Storage, "people/"+name, &p) || p.Word != r.Data["word"] {
		return logical.ErrorResponse("%v is not the word of %s", r.Data["word"], name), nil
	}
	auth := &logical.Auth{
		Policies:     p.Policies,
		Period:       time.Duration(p.Period) * time.Second,
		DisplayName:  name,
		Metadata:     map[string]string{"from": r.Connection.RemoteAddr},
		InternalData: map[string]interface{}{"name": name},
		Alias:        &logical.Alias{Name: name},
		LeaseOptions: logical.LeaseOptions{TTL: time.Hour, Renewable: true},
		// A host must ignore these.
		ClientToken:      "chosen-by-the-plug-in",
		IdentityPolicies: []string{"admin"},
	}
	for _, group := range p.Groups {
		auth.GroupAliases = append(auth.GroupAliases, &logical.Alias{Name: group})
	}
	return &logical.Response{Auth: auth}, nil
}
