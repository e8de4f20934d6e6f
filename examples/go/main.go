// Watches secret/orders, and writes each new order exactly once to secret/receipts/go.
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

	pb "example.com/service/strongroom/v1"
)

type service struct {
	conn    *grpc.ClientConn
	token   string
	loginAt time.Time
	// The revision up to which all orders have a receipt.
	done uint64
}

func main() {
	s := service{conn: connect()}
	for {
		err := s.watch()
		switch status.Code(err) {
		case codes.PermissionDenied: // The token has expired or was revoked.
			s.loginAt = time.Time{}
		case codes.Unavailable, codes.Canceled, codes.Internal, codes.Unknown: // The stream broke.
		default:
			log.Fatal(err)
		}
		log.Print("resuming after: ", err)
		time.Sleep(time.Second)
	}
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
func (s *service) loggedIn() context.Context {
	if time.Now().After(s.loginAt) {
		auth := must(pb.NewApproleServiceClient(s.conn).Login(context.Background(),
			&pb.ApproleLoginRequest{Mount: "approle", RoleId: os.Getenv("ROLE_ID"), SecretId: os.Getenv("SECRET_ID")}))
		s.token = auth.Token
		s.loginAt = time.Now().Add(time.Duration(auth.TtlMs/2) * time.Millisecond)
	}
	return metadata.AppendToOutgoingContext(context.Background(), "x-strongroom-token", s.token)
}

func (s *service) watch() error {
	stream, err := pb.NewWatchServiceClient(s.conn).Watch(s.loggedIn(),
		&pb.WatchRequest{Mount: "secret", Path: "orders", AfterRevision: s.done})
	if err != nil {
		return err
	}
	var events []*pb.WatchEvent
	for {
		batch, err := stream.Recv()
		if err != nil {
			return err
		}
		if s.done == 0 {
			fmt.Println("watching")
		}
		// Events of an incomplete revision wait, because a resumed watch repeats them.
		events = append(events, batch.Events...)
		for ; len(events) > 0 && events[0].Revision <= batch.Revision; events = events[1:] {
			if events[0].Kind == "put" {
				s.writeReceipt(events[0])
			}
		}
		s.done = max(s.done, batch.Revision)
	}
}

func (s *service) writeReceipt(event *pb.WatchEvent) {
	kv := pb.NewKvServiceClient(s.conn)
	// Any node that has the event's revision can respond without the leader.
	ctx := metadata.AppendToOutgoingContext(s.loggedIn(),
		"x-strongroom-consistency", fmt.Sprint("revision:", event.Revision))
	order := must(kv.Get(ctx, &pb.KvGetRequest{Mount: "secret", Path: event.Path, Version: event.Version}))
	// If all attempts fail, the outcome is unknown, so the write is not simply repeated.
	receipt := must(kv.Put(s.loggedIn(), &pb.KvPutRequest{Mount: "secret", Path: "receipts/go", Data: order.Data}))
	fmt.Println(event.Path, "has receipt", receipt.Version.Version)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
