// Registers a service with etcd's naming/endpoints. It responds with the gRPC health of the service "cart".
package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/naming/endpoints"
	"go.etcd.io/etcd/clientv3/naming/resolver"
	"google.golang.org/grpc"
	health "google.golang.org/grpc/health/grpc_health_v1"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	client, err := clientv3.NewFromURL(os.Args[1])
	check(err)
	etcdResolver, err := resolver.NewBuilder(client)
	check(err)
	conn, err := grpc.Dial("etcd:///services/cart",
		grpc.WithResolvers(etcdResolver), grpc.WithAuthority("cart"), grpc.WithInsecure(),
		grpc.WithDefaultServiceConfig(`{"loadBalancingPolicy":"round_robin"}`))
	check(err)
	request := &health.HealthCheckRequest{}
	response, err := health.NewHealthClient(conn).Check(context.Background(), request, grpc.WaitForReady(true))
	check(err)

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	own, err := endpoints.NewManager(client, "services/relay")
	check(err)
	address := listener.Addr().String()
	check(own.AddEndpoint(context.Background(), "services/relay/"+address, endpoints.Endpoint{Addr: address}))
	fmt.Fprintln(os.Stderr, "registered")
	check(http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, response.Status)
	})))
}
