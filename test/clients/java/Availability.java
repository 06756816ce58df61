import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.stream.Collectors.joining;

import io.etcd.jetcd.*;
import io.etcd.jetcd.options.WatchOption;
import java.io.*;
import java.util.*;
import java.util.concurrent.*;

/**
 * Does with jetcd what ../go/cmd/availability does with clientv3. The arguments are the endpoints, the CA file, the
 * certificate, its key, and the name and password of the second client.
 */
public class Availability {
  static final long CALL_INTERVAL_MS = 200;
  static final long CALL_TIMEOUT_MS = 5_000;
  static final int WATCHES_PER_ENDPOINT = 2;

  final String name;
  final List<String> errors = new ArrayList<>();
  final long[] lastEventsMs;
  int calls;
  long silenceMs;

  Availability(String name, Client client, int endpoints) throws Exception {
    this.name = name;
    ByteSequence key = ByteSequence.from(name, UTF_8);
    KV kv = client.getKVClient();
    // The balancer skips the connections that are not ready.
    for (var members = new HashSet<Long>(); members.size() < endpoints; Thread.sleep(CALL_INTERVAL_MS / 10)) {
      members.add(kv.get(key).get().getHeader().getMemberId());
    }
    lastEventsMs = new long[WATCHES_PER_ENDPOINT * endpoints];
    for (int i = 0; i < lastEventsMs.length; i++) watch(client, key, i);
    Runnable step = () -> {
      count("put", kv.put(key, key));
      count("get", kv.get(key));
    };
    Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(step, 0, CALL_INTERVAL_MS, MILLISECONDS);
  }

  static long nowMs() {
    return System.nanoTime() / 1_000_000;
  }

  /** jetcd also reports the errors after which it resumes, so only silence shows that a watch has ended. */
  void watch(Client client, ByteSequence key, int index) throws InterruptedException {
    var created = new CountDownLatch(1);
    lastEventsMs[index] = nowMs();
    client.getWatchClient().watch(key, WatchOption.builder().withCreateNotify(true).build(), response -> {
      created.countDown();
      if (!response.getEvents().isEmpty()) endSilence(index);
    });
    created.await();
  }

  synchronized void endSilence(int index) {
    silenceMs = Math.max(silenceMs, nowMs() - lastEventsMs[index]);
    lastEventsMs[index] = nowMs();
  }

  void count(String call, CompletableFuture<?> result) {
    result.orTimeout(CALL_TIMEOUT_MS, MILLISECONDS).whenComplete((response, error) -> {
      synchronized (this) {
        calls++;
        if (error != null) errors.add(call + ": " + error);
      }
    });
  }

  static String quote(String text) {
    return '"' + text.replaceAll("[\"\\\\\\p{Cntrl}]", " ") + '"';
  }

  synchronized String takeReport() {
    for (int i = 0; i < lastEventsMs.length; i++) endSilence(i);
    String report = "{\"client\":%s,\"calls\":%d,\"errors\":[%s],\"silenceMs\":%d}"
        .formatted(quote(name), calls, errors.stream().map(Availability::quote).collect(joining(",")), silenceMs);
    calls = 0;
    silenceMs = 0;
    errors.clear();
    return report;
  }

  static ClientBuilder configure(String[] args) throws IOException {
    return Client.builder().endpoints(args[0].split(",")).authority("127.0.0.1").sslContext(
        ssl -> ssl.trustManager(new File(args[1])).keyManager(new File(args[2]), new File(args[3])));
  }

  public static void main(String[] args) throws Exception {
    int endpoints = args[0].split(",").length;
    ByteSequence user = ByteSequence.from(args[4], UTF_8);
    var callers = List.of(
        new Availability("jetcd", configure(args).build(), endpoints),
        new Availability("jetcd with a password", configure(args).user(user).password(user).build(), endpoints));
    var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    while (input.readLine() != null) {
      System.out.println(callers.stream().map(Availability::takeReport).collect(joining(",", "[", "]")));
    }
    System.exit(0);
  }
}
