package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// Reads or writes KV 2 secrets with unary calls. The messages come from the API's descriptors, so no protoc is needed.
func overGRPC(plan Plan) Request {
	var descriptors descriptorpb.FileDescriptorSet
	check(proto.Unmarshal(must(os.ReadFile(plan.Descriptors)), &descriptors))
	name := protoreflect.FullName("strongroom.v1.KvService.Get")
	if plan.Body != "" {
		name = "strongroom.v1.KvService.Put"
	}
	method := must(must(protodesc.NewFiles(&descriptors)).FindDescriptorByName(name)).(protoreflect.MethodDescriptor)
	path := fmt.Sprintf("/%s/%s", name.Parent(), name.Name())
	security := grpc.WithTransportCredentials(credentials.NewTLS(tlsConfig(plan)))
	connection := must(grpc.NewClient(strings.TrimPrefix(plan.URLs[0], "https://"), security))
	ctx := metadata.AppendToOutgoingContext(context.Background(), "x-strongroom-token", plan.Token)
	fields := method.Input().Fields()
	return func(key int) error {
		mount, secret, _ := strings.Cut(pathOf(plan, key), "/data/")
		request := dynamicpb.NewMessage(method.Input())
		request.Set(fields.ByName("mount"), protoreflect.ValueOf(mount))
		request.Set(fields.ByName("path"), protoreflect.ValueOf(secret))
		if plan.Body != "" {
			request.Set(fields.ByName("data"), protoreflect.ValueOf([]byte(plan.Body)))
		}
		return connection.Invoke(ctx, path, request, dynamicpb.NewMessage(method.Output()))
	}
}
