// Watches secret/orders, and copies each order exactly once to secret/receipts/go.
package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "example.com/service/strongroom/v1"
)

type service struct {
	conn    *grpc.ClientConn
	token   string
	loginAt time.Time
	// The revision up to which all orders have a receipt; 0 if unknown.
	done uint64
}

func main() {
	s := service{conn: connect()}
	for {
		detail := detailOf(s.watch())
		switch {
		case detail.Code == "store.compacted", detail.Code == "replication.unknown-revision":
			s.done = 0
		case detail.Details["because"] == "bad-token": // The token has expired or was revoked.
			s.loginAt = time.Time{}
		case detail.Retry == "never":
			log.Fatalf("%s: %s", detail.Code, detail.Message)
		}
		log.Printf("resuming after %s: %s", detail.Code, detail.Message)
		time.Sleep(time.Second)
	}
}

// Decodes the vault's error. One from the library, such as a broken connection, has only a status.
func detailOf(err error) *pb.ErrorDetail {
	failure := status.Convert(err)
	for _, item := range failure.Details() {
		if detail, ok := item.(*pb.ErrorDetail); ok {
			return detail
		}
	}
	detail := &pb.ErrorDetail{Code: failure.Code().String(), Message: failure.Message(), Retry: "never"}
	switch failure.Code() {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Internal, codes.Unknown:
		detail.Retry = "other-node"
	}
	return detail
}

// The library uses the first node that it reaches, and retries as the service config says.
func connect() *grpc.ClientConn {
	var state resolver.State
	for _, address := range strings.Split(os.Getenv("STRONGROOM_ADDR"), ",") {
		address = strings.TrimPrefix(address, "https://")
		state.Addresses = append(state.Addresses, resolver.Address{Addr: address, ServerName: address})
	}
	nodes := manual.NewBuilderWithScheme("nodes")
	nodes.InitialState(state)
	config := must(os.ReadFile("../../proto/service-config-with-request-ids.json"))
	tls := must(credentials.NewClientTLSFromFile(os.Getenv("STRONGROOM_CACERT"), ""))
	return must(grpc.NewClient("nodes:///strongroom",
		grpc.WithResolvers(nodes),
		grpc.WithTransportCredentials(tls),
		grpc.WithDefaultServiceConfig(string(config)),
		grpc.WithUnaryInterceptor(addRequestID),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second})))
}

// All attempts of a call have the same request id, so the vault applies a write once.
func addRequestID(ctx context.Context, method string, request, response any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	id := make([]byte, 16)
	rand.Read(id)
	ctx = metadata.AppendToOutgoingContext(ctx, "x-strongroom-request-id", hex.EncodeToString(id))
	return invoke(ctx, method, request, response, conn, options...)
}

// Returns a context with a token, and logs in again after half of the token's lifetime.
func (s *service) loggedIn() (context.Context, error) {
	if time.Now().After(s.loginAt) {
		auth, err := pb.NewApproleServiceClient(s.conn).Login(context.Background(),
			&pb.ApproleLoginRequest{Mount: "approle", RoleId: os.Getenv("ROLE_ID"), SecretId: os.Getenv("SECRET_ID")})
		if err != nil {
			return nil, err
		}
		s.token = auth.Token
		s.loginAt = time.Now().Add(time.Duration(auth.TtlMs/2) * time.Millisecond)
	}
	return metadata.AppendToOutgoingContext(context.Background(), "x-strongroom-token", s.token), nil
}

func (s *service) watch() error {
	ctx, err := s.loggedIn()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewWatchServiceClient(s.conn).Watch(ctx,
		&pb.WatchRequest{Mount: "secret", Path: "orders", AfterRevision: s.done})
	if err != nil {
		return err
	}
	for {
		batch, err := stream.Recv()
		if err == nil && s.done == 0 {
			err = s.catchUp(batch.Revision)
		}
		if err != nil {
			return err
		}
		for _, event := range batch.Events {
			if event.Kind != "put" {
				continue
			}
			if err := s.writeReceipt(event.Path, event.Revision); err != nil {
				return err
			}
		}
		s.done = max(s.done, batch.Revision)
	}
}

// Handles the orders from before the watch.
func (s *service) catchUp(revision uint64) error {
	request := &pb.KvScanRequest{Mount: "secret", Path: "orders"}
	for more := true; more; {
		ctx, err := s.loggedIn()
		if err != nil {
			return err
		}
		page, err := pb.NewKvServiceClient(s.conn).Scan(atLeast(ctx, revision), request)
		if err != nil {
			return err
		}
		for _, name := range page.Names {
			if err := s.writeReceipt("orders/"+name, revision); err != nil {
				return err
			}
			request.After = name
		}
		more = page.More
	}
	fmt.Println("watching")
	return nil
}

func (s *service) writeReceipt(path string, revision uint64) error {
	ctx, err := s.loggedIn()
	if err != nil {
		return err
	}
	kv := pb.NewKvServiceClient(s.conn)
	order, err := kv.Get(atLeast(ctx, revision), &pb.KvGetRequest{Mount: "secret", Path: path})
	if err != nil || order.Data == nil {
		return ignore(err, "kv.not-found") // A deleted order needs no receipt.
	}
	// A request id lasts for a minute and one token. After that, check-and-set prevents a second write.
	_, err = kv.Put(ctx,
		&pb.KvPutRequest{Mount: "secret", Path: "receipts/go/" + path, Data: order.Data, Cas: proto.Uint32(0)})
	if err == nil {
		fmt.Println(path, "has a receipt")
	}
	return ignore(err, "kv.check-and-set-mismatch")
}

// Any node that has this revision can respond without the leader.
func atLeast(ctx context.Context, revision uint64) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "x-strongroom-consistency", fmt.Sprint("revision:", revision))
}

func ignore(err error, code string) error {
	if detailOf(err).Code == code {
		return nil
	}
	return err
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
