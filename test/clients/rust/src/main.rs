//! Drives etcd-client. test/real-clients/driver.ts describes the protocol.
use etcd_client::*;
use std::time::Duration;

type Outcome<T> = std::result::Result<T, Box<dyn std::error::Error>>;

fn format(kv: &KeyValue) -> String {
    let (key, value) = (
        String::from_utf8_lossy(kv.key()),
        String::from_utf8_lossy(kv.value()),
    );
    format!("{key},{value},{},{}", kv.version(), kv.mod_revision())
}

async fn print_events(mut stream: WatchStream) {
    loop {
        match stream.message().await {
            Ok(Some(response)) if !response.canceled() => {
                for event in response.events() {
                    let kind = event.event_type().as_str_name();
                    println!("event {kind} {}", format(event.kv().unwrap()));
                }
            }
            end => return println!("lost {end:?}"),
        }
    }
}

struct Driver {
    client: Client,
    lease: i64,
    lock_key: Vec<u8>,
}

impl Driver {
    async fn run(&mut self, words: &[&str]) -> Outcome<String> {
        let client = &mut self.client;
        match *words {
            ["put", key, value] => _ = client.put(key, value, None).await?,
            ["list", prefix] => {
                let response = client
                    .get(prefix, Some(GetOptions::new().with_prefix()))
                    .await?;
                return Ok(response
                    .kvs()
                    .iter()
                    .map(format)
                    .collect::<Vec<_>>()
                    .join(" "));
            }
            ["txn", key, expected, ref pairs @ ..] => {
                let puts: Vec<_> = pairs
                    .chunks(2)
                    .map(|kv| TxnOp::put(kv[0], kv[1], None))
                    .collect();
                let txn = Txn::new().when([Compare::value(key, CompareOp::Equal, expected)]);
                return Ok(client
                    .txn(txn.and_then(puts))
                    .await?
                    .succeeded()
                    .to_string());
            }
            ["delete", prefix] => {
                client
                    .delete(prefix, Some(DeleteOptions::new().with_prefix()))
                    .await?;
            }
            ["watch", prefix, revision] => {
                let options = WatchOptions::new()
                    .with_prefix()
                    .with_start_revision(revision.parse()?);
                tokio::spawn(print_events(client.watch(prefix, Some(options)).await?));
            }
            ["grant", ttl] => self.lease = client.lease_grant(ttl.parse()?, None).await?.id(),
            ["attach", key, value] => {
                client
                    .put(key, value, Some(PutOptions::new().with_lease(self.lease)))
                    .await?;
            }
            ["renew"] => {
                let (mut keeper, mut responses) = client.lease_keep_alive(self.lease).await?;
                keeper.keep_alive().await?;
                return Ok(responses
                    .message()
                    .await?
                    .ok_or("no response")?
                    .ttl()
                    .to_string());
            }
            ["revoke"] => _ = client.lease_revoke(self.lease).await?,
            ["lock", key] => self.lock_key = client.lock(key, None).await?.key().to_vec(),
            ["unlock"] => _ = client.unlock(self.lock_key.clone()).await?,
            _ => panic!("unknown command {}", words[0]),
        }
        Ok(String::new())
    }
}

#[tokio::main(worker_threads = 1)]
async fn main() -> Outcome<()> {
    let args: Vec<String> = std::env::args().collect();
    let interval = Duration::from_secs(args[2].parse()?);
    let mut options = ConnectOptions::new().with_keep_alive(interval, Duration::from_secs(60));
    if let Some(ca) = args.get(3) {
        let certificate = Certificate::from_pem(std::fs::read(ca)?);
        options = options.with_tls(TlsOptions::new().ca_certificate(certificate));
    }
    let client = Client::connect([&args[1]], Some(options)).await?;
    let mut driver = Driver {
        client,
        lease: 0,
        lock_key: Vec::new(),
    };
    for line in std::io::stdin().lines() {
        match driver.run(&line?.split(' ').collect::<Vec<_>>()).await {
            Ok(result) => println!("ok {result}"),
            Err(error) => match error.downcast_ref() {
                Some(Error::GRpcStatus(status)) => {
                    println!("error {:?}: {}", status.code(), status.message())
                }
                _ => println!("error {error}"),
            },
        }
    }
    Ok(())
}
