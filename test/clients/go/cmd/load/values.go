package main

import (
	cryptorand "crypto/rand"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// Mixed sizes are log-uniform within two ranges. Their mean is about 4.5 KB.
const (
	smallestValue = 512
	tailStart     = 8192
	largestValue  = 200_000
	tailShare     = 0.03
)

// Each key has two fixed random sequences, one for its size and one for its content.
const (
	sizeSeed = iota + 1
	contentSeed
)

var (
	settingNames = []string{
		"DATABASE", "CACHE", "QUEUE", "TRACING", "METRICS", "AUTH", "STORAGE", "SEARCH", "BILLING", "GATEWAY",
	}
	settingSuffixes = []string{"_URL", "_HOST", "_TOKEN", "_TIMEOUT", "_POOL_SIZE", "_REGION", "_ID"}
)

// valueSpec describes the values of a load.
type valueSpec struct {
	content string
	// Zero selects mixed sizes.
	bytes int
}

func newValueSpec(content string, bytes int) (valueSpec, error) {
	if !slices.Contains([]string{"pattern", "random", "json"}, content) {
		return valueSpec{}, fmt.Errorf("unknown kind of values %q", content)
	}
	return valueSpec{content, bytes}, nil
}

// keyRandom returns the same sequence for a key in every run. The multiplication separates consecutive keys.
func keyRandom(key int, seed uint64) *rand.Rand {
	return rand.New(rand.NewPCG(uint64(key)*0x9e3779b97f4a7c15, seed))
}

// size depends only on the key, so that overwrites keep the amount of live data constant.
func (s valueSpec) size(key int) int {
	if s.bytes > 0 {
		return s.bytes
	}
	random := keyRandom(key, sizeSeed)
	low, high := float64(smallestValue), float64(tailStart)
	if random.Float64() < tailShare {
		low, high = tailStart, largestValue
	}
	return int(low * math.Pow(high/low, random.Float64()))
}

// valueGenerator produces the values of one client.
type valueGenerator struct {
	valueSpec
	random *rand.ChaCha8
	buffer []byte
}

// newGenerator uses a new seed each time, so that no run repeats the values of an earlier one.
func (s valueSpec) newGenerator() *valueGenerator {
	var seed [32]byte
	cryptorand.Read(seed[:])
	return &valueGenerator{valueSpec: s, random: rand.NewChaCha8(seed)}
}

// next returns a new version of the key's value, which is valid until the next call.
func (g *valueGenerator) next(key int) []byte {
	size := g.size(key)
	g.buffer = slices.Grow(g.buffer[:0], size)[:size]
	switch g.content {
	case "random":
		g.random.Read(g.buffer)
	case "json":
		g.buffer = appendPod(g.buffer[:0], key, g.random.Uint64(), size)
	default:
		for i := range g.buffer {
			g.buffer[i] = "0123456789abcdef"[i%16]
		}
	}
	return g.buffer
}

// appendPod appends a Pod of about the given size. As in Kubernetes, the spec differs between keys, while the
// resource version and the status differ between versions.
func appendPod(out []byte, key int, version uint64, size int) []byte {
	random := keyRandom(key, contentSeed)
	out = fmt.Appendf(out,
		`{"apiVersion":"v1","kind":"Pod","metadata":{"name":"pod-%07d","namespace":"space-%02d",`+
			`"uid":"%016x%016x","resourceVersion":"%d"},"status":{"phase":"Running","podIP":"10.%d.%d.%d",`+
			`"conditions":[{"type":"Ready","status":"True","lastTransitionTime":"%s"}]},`+
			`"spec":{"nodeName":"node-%d","containers":[{"name":"app","image":"app:%x","env":[`,
		key, key%listedSpaces, random.Uint64(), random.Uint64(), version>>32,
		byte(version), byte(version>>8), byte(version>>16), time.Now().UTC().Format(time.RFC3339),
		random.IntN(500), random.Uint32(),
	)
	for {
		out = appendSetting(out, random)
		if len(out) >= size {
			return append(out, "]}]}}"...)
		}
		out = append(out, ',')
	}
}

func appendSetting(out []byte, random *rand.Rand) []byte {
	out = append(out, `{"name":"`...)
	out = append(out, settingNames[random.IntN(len(settingNames))]...)
	out = append(out, settingSuffixes[random.IntN(len(settingSuffixes))]...)
	switch random.IntN(3) {
	case 0:
		out = append(out, `","value":"`...)
		out = strconv.AppendUint(out, random.Uint64(), 16)
		return append(out, `"}`...)
	case 1:
		out = append(out, `","value":"service-`...)
		out = strconv.AppendUint(out, random.Uint64N(1<<24), 36)
		return append(out, `.default.svc.cluster.local"}`...)
	default:
		out = append(out, `","valueFrom":{"secretKeyRef":{"key":"value","name":"secret-`...)
		out = strconv.AppendUint(out, random.Uint64N(1<<48), 36)
		return append(out, `"}}}`...)
	}
}
