package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/url"
	"strings"

	"github.com/hashicorp/vault/sdk/database/dbplugin/v5"
)

type database struct {
	server
	Prefix string `json:"prefix"`
}

func (d *database) Initialize(_ context.Context, r dbplugin.InitializeRequest) (dbplugin.InitializeResponse, error) {
	text, _ := json.Marshal(r.Config)
	err := json.Unmarshal(text, d)
	if err == nil && d.URL == "" {
		err = errors.New("url is missing")
	}
	if err == nil && r.VerifyConnection {
		err = d.send("GET", "", "")
	}
	return dbplugin.InitializeResponse{Config: r.Config}, err
}

func (d *database) NewUser(_ context.Context, r dbplugin.NewUserRequest) (dbplugin.NewUserResponse, error) {
	name := d.Prefix + r.UsernameConfig.RoleName + "-" + rand.Text()
	query := "?statements=" + url.QueryEscape(strings.Join(r.Statements.Commands, ";")) + "&until=" + r.Expiration.UTC().Format("2006-01-02T15:04:05Z")
	return dbplugin.NewUserResponse{Username: name}, d.send("POST", name+query, r.Password)
}

func (d *database) UpdateUser(_ context.Context, r dbplugin.UpdateUserRequest) (dbplugin.UpdateUserResponse, error) {
	if r.Password != nil {
		return dbplugin.UpdateUserResponse{}, d.send("PUT", r.Username, r.Password.NewPassword)
	}
	until := r.Expiration.NewExpiration.UTC().Format("2006-01-02T15:04:05Z")
	return dbplugin.UpdateUserResponse{}, d.send("PATCH", r.Username+"?until="+until, "")
}

func (d *database) DeleteUser(_ context.Context, r dbplugin.DeleteUserRequest) (dbplugin.DeleteUserResponse, error) {
	return dbplugin.DeleteUserResponse{}, d.send("DELETE", r.Username, "")
}

func (d *database) Type() (string, error) { return "accounts", nil }
func (d *database) Close() error          { return nil }
