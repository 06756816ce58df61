// Command workload runs well-behaved clientv3 applications: one on each endpoint, and a last one on all of them. Unlike
// the command application, it recovers from every failure and counts it, so that two servers can be compared.
// With --write, it runs only one application, which writes in bulk, and finishes before its first report.
//
// For each line on stdin, it prints its progress and the failures since the previous line, as JSON.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"

	"go.etcd.io/etcd/client/pkg/v3/transport"
)

func main() {
	endpoints := flag.String("endpoints", "", "of the cluster, separated by commas")
	cachedPrefix := flag.String("cached-prefix", "", "of the keys to follow with previous values")
	slowdown := flag.Int("slowdown", 1, "multiplies all intervals and timeouts")
	write := flag.String("write", "", "the JSON form of a writeLoad")
	var files transport.TLSInfo
	flag.StringVar(&files.CertFile, "cert", "", "client certificate")
	flag.StringVar(&files.KeyFile, "key", "", "key of the client certificate")
	flag.StringVar(&files.TrustedCAFile, "cacert", "", "CA file")
	flag.Parse()
	tls, err := files.ClientConfig()
	if err != nil {
		log.Fatal(err)
	}
	all := strings.Split(*endpoints, ",")
	var applications []*application
	finish := func() {}
	if *write != "" {
		app := &application{endpoints: all, tls: tls, slowdown: *slowdown}
		if finish, err = app.startWriter(*write); err != nil {
			log.Fatal(err)
		}
		applications = append(applications, app)
	} else {
		for i, own := range append(slices.Collect(slices.Chunk(all, 1)), all) {
			app := &application{endpoints: own, tls: tls, slowdown: *slowdown, key: fmt.Sprintf("/workload/%d", i)}
			if err := app.start(*cachedPrefix); err != nil {
				log.Fatal(err)
			}
			applications = append(applications, app)
		}
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		finish()
		var reports []report
		for _, app := range applications {
			reports = append(reports, app.takeReport())
		}
		if err := json.NewEncoder(os.Stdout).Encode(reports); err != nil {
			log.Fatal(err)
		}
	}
}
