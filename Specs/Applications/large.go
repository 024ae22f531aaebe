// Large values and events through etcd's Go client; see check_libraries in run.py.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/pkg/transport"
)

var value = strings.Repeat("0123456789", 100_000)

func main() {
	host, ca, cert, key, user, password := os.Args[1], os.Args[2], os.Args[3], os.Args[4], os.Args[5], os.Args[6]
	etcd := must(clientv3.New(clientv3.Config{
		Endpoints: []string{"https://" + host + ":2379"},
		TLS:       must(transport.TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca}.ClientConfig()),
		Username:  user,
		Password:  password,
	}))

	ctx := context.Background()
	responses := etcd.Watch(ctx, "/large/", clientv3.WithPrefix(), clientv3.WithPrevKV())
	for n := 0; n < 3; n++ {
		must(etcd.Put(ctx, fmt.Sprint("/large/", n), value))
	}
	for _, read := range must(etcd.Get(ctx, "/large/", clientv3.WithPrefix())).Kvs {
		report("read", read.Value)
	}
	last := must(etcd.Delete(ctx, "/large/", clientv3.WithPrefix())).Header.Revision
	for response := range responses {
		events := must(response.Events, response.Err())
		for _, event := range events {
			if event.PrevKv == nil {
				report("put", event.Kv.Value)
			} else {
				report("deleted", event.PrevKv.Value)
			}
		}
		if events[len(events)-1].Kv.ModRevision == last {
			return
		}
	}
}

func report(what string, received []byte) {
	if string(received) == value {
		fmt.Println(what)
	}
}

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}
