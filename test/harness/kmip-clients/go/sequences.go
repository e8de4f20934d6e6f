package main

import (
	"bytes"
	"slices"

	"github.com/ovh/kmip-go"
	"github.com/ovh/kmip-go/kmipclient"
)

var material = bytes.Repeat([]byte{7}, 32)

func register(c *kmipclient.Client) kmipclient.ExecRegister {
	return c.Register().SymmetricKey(kmip.CryptographicAlgorithmAES, usage, material)
}

// sequences imitate the operations and versions that products are reported to use. They are not recordings.
var sequences = map[string]func(){
	"mongodb": func() {
		c := dial(2)
		id := c.Create().AES(256, usage).MustExec().UniqueIdentifier
		same(len(keyOf(dial(0), id)), 32)
		c.Activate(id).MustExec()
		same(attribute(c, id, "State"), kmip.StateActive)
		encryptCbc(c, id)
	},
	"percona-mongodb": func() {
		c := dial(0)
		id := register(c).MustExec().UniqueIdentifier
		same(keyOf(c, id), material)
		c.Activate(id).MustExec()
		same(attribute(c, id, "State"), kmip.StateActive)
	},
	"percona-mysql": func() {
		older, c := dial(0), dial(4)
		other := older.Create().AES(256, usage).MustExec().UniqueIdentifier
		var stored, found []string
		for range 35 {
			stored = append(stored, register(older).WithAttribute("Object Group", "db").MustExec().UniqueIdentifier)
		}
		for page := range int32(4) {
			group := c.Locate().WithObjectType(kmip.ObjectTypeSymmetricKey).WithAttribute("Object Group", "db")
			found = append(found, group.WithMaxItems(16).WithOffset(16*page).MustExec().UniqueIdentifier...)
		}
		same(slices.Sorted(slices.Values(found)), slices.Sorted(slices.Values(stored)))
		same(keyOf(older, found[0]), material)
		same(attribute(older, found[0], "Object Group"), "db")
		c.Activate(other).MustExec()
		c.Revoke(other).MustExec()
		older.Destroy(other).MustExec()
	},
	"pg-tde": func() {
		c := dial(4)
		c.GetAttributes(register(c).WithName("principal").MustExec().UniqueIdentifier).MustExec()
		same(keyOf(dial(0), only(c.Locate().WithObjectType(kmip.ObjectTypeSymmetricKey).WithName("principal"))), material)
	},
	// Ceph only reads, so it runs in the scope of pg_tde, after that.
	"ceph": func() {
		c := dial(0)
		same(keyOf(c, only(c.Locate().WithName("principal"))), material)
		refused(register(c).Exec())
	},
	"vsphere": func() {
		c := dial(1)
		discover(c)
		c.Query().Operations().Objects().ServerInformation().ApplicationNamespaces().MustExec()
		id := c.Create().AES(256, usage).MustExec().UniqueIdentifier
		c.GetAttributes(id).MustExec()
		c.AddAttribute(id, "x-Product", "VMware vSphere").MustExec()
		same(len(keyOf(c, id)), 32)
	},
	"synology": func() {
		c := dial(2)
		c.Query().Operations().Objects().MustExec()
		same(len(c.Locate().WithName("volume").MustExec().UniqueIdentifier), 0)
		secret := c.Register().Secret(kmip.SecretDataTypePassword, material).WithName("draft")
		id := secret.WithAttribute("Operation Policy Name", "default").MustExec().UniqueIdentifier
		name := kmip.Name{NameValue: "volume", NameType: kmip.NameTypeUninterpretedTextString}
		same(c.ModifyAttribute(id, "Name", name).MustExec().Attribute.AttributeValue, name)
		c.Activate(id).MustExec()
		c.GetAttributeList(only(c.Locate().WithName("volume"))).MustExec()
		c.Revoke(id).MustExec()
		c.Destroy(id).MustExec()
	},
	"veeam": func() {
		c := dial(4)
		private, public := keyPair(c)
		c.Activate(private).MustExec()
		same(only(c.Locate().WithLink(kmip.LinkTypePublicKeyLink, public)), private)
		c.Revoke(private).MustExec()
		c.Destroy(private).MustExec()
	},
	"netapp": func() {
		c := dial(1)
		key := register(c)
		for letter := 'A'; letter <= 'T'; letter++ {
			key = key.WithAttribute(kmip.AttributeName("x-NETAPP-"+string(letter)), "cluster")
		}
		id := key.MustExec().UniqueIdentifier
		same(only(c.Locate().WithAttribute("x-NETAPP-A", "cluster").WithAttribute("x-NETAPP-T", "cluster")), id)
	},
}
