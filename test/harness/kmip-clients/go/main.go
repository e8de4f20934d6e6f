// OVH's KMIP client: kmip-client CONNECTION COMMAND [ARGUMENT...]
//
// CONNECTION is a file with the output of `strongroom kmip connect --format json`.
package main

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"reflect"
	"strconv"

	"github.com/ovh/kmip-go"
	"github.com/ovh/kmip-go/kmipclient"
	"github.com/ovh/kmip-go/payloads"
)

const usage = kmip.CryptographicUsageEncrypt | kmip.CryptographicUsageDecrypt

func main() {
	args := os.Args[3:]
	switch os.Args[2] {
	case "store":
		dial(4).Register().SecretString(kmip.SecretDataTypePassword, args[1]).WithName(args[0]).MustExec()
	case "read":
		c := dial(4)
		fmt.Println(must(c.Get(only(c.Locate().WithName(args[0]))).MustExec().SecretString()))
	case "operations":
		for minor := range int32(5) {
			operations(dial(minor))
			fmt.Printf("1.%d\n", minor)
		}
	case "sequence":
		sequences[args[0]]()
	case "load":
		load(args[0], must(strconv.Atoi(args[1])), must(strconv.Atoi(args[2])), must(strconv.Atoi(args[3])))
	default:
		panic("unknown command")
	}
}

// dial connects to the first host that accepts, with KMIP 1.minor.
func dial(minor int32) (c *kmipclient.Client) {
	var to struct {
		Hosts []string
		Port  int
		Files struct{ Ca, Certificate, Key string }
	}
	err := json.Unmarshal(must(os.ReadFile(os.Args[1])), &to)
	for _, host := range to.Hosts {
		c, err = kmipclient.Dial(net.JoinHostPort(host, strconv.Itoa(to.Port)),
			kmipclient.WithRootCAFile(to.Files.Ca),
			kmipclient.WithClientCertFiles(to.Files.Certificate, to.Files.Key),
			kmipclient.EnforceVersion(kmip.ProtocolVersion{ProtocolVersionMajor: 1, ProtocolVersionMinor: minor}))
		if err == nil {
			break
		}
	}
	return must(c, err)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func same(found, expected any) {
	if !reflect.DeepEqual(found, expected) {
		panic(fmt.Sprintf("%#v is not %#v", found, expected))
	}
}

func refused[T any](_ T, err error) {
	same(err != nil, true)
}

func only(locate interface {
	MustExec() *payloads.LocateResponsePayload
}) string {
	ids := locate.MustExec().UniqueIdentifier
	same(len(ids), 1)
	return ids[0]
}

func keyOf(c *kmipclient.Client, id string) []byte {
	return must(c.Get(id).MustExec().SymmetricKey())
}

func attribute(c *kmipclient.Client, id string, name kmip.AttributeName) any {
	return c.GetAttributes(id, name).MustExec().Attribute[0].AttributeValue
}
