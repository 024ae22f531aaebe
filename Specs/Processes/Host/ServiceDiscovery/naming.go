// Registers a service with etcd's naming/endpoints. It responds with what the service "cart" responds.
package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/naming/endpoints"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	client, err := clientv3.NewFromURL(os.Args[1])
	check(err)
	carts, err := endpoints.NewManager(client, "services/cart")
	check(err)
	updates, err := carts.NewWatchChannel(context.Background())
	check(err)
	cart := &url.URL{Scheme: "http", Host: (<-updates)[0].Endpoint.Addr}

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	own, err := endpoints.NewManager(client, "services/relay")
	check(err)
	address := listener.Addr().String()
	check(own.AddEndpoint(context.Background(), "services/relay/"+address, endpoints.Endpoint{Addr: address}))
	fmt.Fprintln(os.Stderr, "registered")
	check(http.Serve(listener, httputil.NewSingleHostReverseProxy(cart)))
}
