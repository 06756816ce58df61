// Command noisy plays both sides of the noisy-client benchmark.
//
//	noisy fill      writes the keys that the noise works on
//	noisy victim    makes small requests at a fixed rate, and renews a lease
//	noisy NOISE     loops over one kind of expensive request; see noises.go
//
// The victim and the noise print one line of JSON when they start, one for each line on their standard input, and
// a last one when it ends. Each line has the totals so far.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"os"
)

type options struct {
	endpoints, user, password, prefix string
	// The size of the store.
	keys, valueBytes int
	// The shape of the noise.
	conns, clients, ranges, rangeKeys int
	// The victim's requests per second, and the TTL of its lease in seconds.
	rate, ttl int
}

func main() {
	if len(os.Args) < 2 {
		fatal(fmt.Errorf("usage: noisy fill|victim|NOISE [flags]"))
	}
	var o options
	flags := flag.NewFlagSet("noisy", flag.ExitOnError)
	flags.StringVar(&o.endpoints, "endpoints", "", "of the members, separated by commas")
	flags.StringVar(&o.user, "user", "", "user name")
	flags.StringVar(&o.password, "password", "", "password of the user")
	flags.StringVar(&o.prefix, "prefix", "", "of all keys that are read or written")
	flags.IntVar(&o.keys, "keys", 200000, "keys in the store")
	flags.IntVar(&o.valueBytes, "value-bytes", 100, "length of the values")
	flags.IntVar(&o.conns, "conns", 1, "connections")
	flags.IntVar(&o.clients, "clients", 1, "requests in flight")
	flags.IntVar(&o.ranges, "ranges", 128, "operations or comparisons in a transaction")
	flags.IntVar(&o.rangeKeys, "range-keys", 1500, "keys in each range of a transaction")
	flags.IntVar(&o.rate, "rate", 20, "requests per second of the victim")
	flags.IntVar(&o.ttl, "ttl", 5, "TTL of the victim's lease, in seconds")
	flags.Parse(os.Args[2:])
	sessions, err := openSessions(o)
	fatal(err)
	switch name := os.Args[1]; name {
	case "fill":
		fatal(fill(sessions[0], o))
	case "victim":
		fatal(runVictim(sessions[0], o))
	default:
		fatal(runNoise(name, sessions, o))
	}
}

func fatal(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func printJSON(value any) {
	fatal(json.NewEncoder(os.Stdout).Encode(value))
}

// reportUntilEOF prints a report now, and one for each line on the standard input.
func reportUntilEOF(report func() any) {
	printJSON(report())
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		printJSON(report())
	}
}
