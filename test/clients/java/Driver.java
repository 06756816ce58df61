import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.etcd.jetcd.*;
import io.etcd.jetcd.op.*;
import io.etcd.jetcd.options.*;
import io.etcd.jetcd.watch.WatchResponse;
import java.io.*;
import java.time.Duration;
import java.util.concurrent.ExecutionException;

/** Drives jetcd. test/real-clients/driver.ts describes the protocol. */
public class Driver {
  static Client client;
  static long lease;
  static ByteSequence lockKey;

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  static String format(KeyValue kv) {
    String pair = kv.getKey().toString(UTF_8) + "," + kv.getValue().toString(UTF_8);
    return pair + "," + kv.getVersion() + "," + kv.getModRevision();
  }

  static void printEvents(WatchResponse response) {
    for (var event : response.getEvents()) {
      System.out.println("event " + event.getEventType() + " " + format(event.getKeyValue()));
    }
  }

  static Object run(String[] words) throws Exception {
    KV kv = client.getKVClient();
    Lease leases = client.getLeaseClient();
    ByteSequence key = words.length > 1 ? bytes(words[1]) : null;
    switch (words[0]) {
      case "put" -> kv.put(key, bytes(words[2])).get();
      case "list" -> {
        var response = kv.get(key, GetOption.builder().isPrefix(true).build()).get();
        return response.getKvs().stream().map(Driver::format).collect(joining(" "));
      }
      case "txn" -> {
        Txn txn = kv.txn().If(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.value(bytes(words[2]))));
        for (int i = 3; i < words.length; i += 2) {
          txn.Then(Op.put(bytes(words[i]), bytes(words[i + 1]), PutOption.DEFAULT));
        }
        return txn.commit().get().isSucceeded();
      }
      case "delete" -> kv.delete(key, DeleteOption.builder().isPrefix(true).build()).get();
      case "watch" -> {
        var option = WatchOption.builder().isPrefix(true).withRevision(Long.parseLong(words[2]));
        client.getWatchClient().watch(
            key, option.build(), Driver::printEvents, error -> System.out.println("lost " + error));
      }
      case "grant" -> lease = leases.grant(Long.parseLong(words[1])).get().getID();
      case "attach" -> kv.put(key, bytes(words[2]), PutOption.builder().withLeaseId(lease).build()).get();
      case "renew" -> {
        return leases.keepAliveOnce(lease).get().getTTL();
      }
      case "revoke" -> leases.revoke(lease).get();
      case "lock" -> lockKey = client.getLockClient().lock(key, leases.grant(600).get().getID()).get().getKey();
      case "unlock" -> client.getLockClient().unlock(lockKey).get();
      default -> throw new IllegalArgumentException(words[0]);
    }
    return "";
  }

  public static void main(String[] args) throws Exception {
    ClientBuilder builder = Client.builder().endpoints(args[0]);
    builder.keepaliveTime(Duration.ofSeconds(Long.parseLong(args[1])));
    builder.keepaliveTimeout(Duration.ofSeconds(60)).keepaliveWithoutCalls(false);
    if (args.length > 2) builder.sslContext(ssl -> ssl.trustManager(new File(args[2])));
    client = builder.build();
    var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line; (line = input.readLine()) != null; ) {
      try {
        System.out.println("ok " + run(line.split(" ")));
      } catch (ExecutionException error) {
        System.out.println("error " + error.getCause().getMessage());
      }
    }
    System.exit(0);
  }
}
