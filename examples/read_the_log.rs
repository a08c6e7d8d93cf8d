//! Reads the log of a bucket, through the running node of a root or without one.
//!
//! `cargo run --release --example read_the_log ROOT BUCKET`

use std::error::Error;
use std::path::Path;

use axum::http::Method;
use wizefs::client::Client;
use wizefs_api::LogLine;
use wizefs_api::Status;
use wizefs_api::url::segment;
use wizefs_datadir::config::Config;
use wizefs_datadir::config::ListenArgs;

fn main() -> Result<(), Box<dyn Error>> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [root, bucket] = args.as_slice() else { return Err("usage: read_the_log ROOT BUCKET".into()) };

    let client = Client::open(&Config::load(Some(Path::new(root)), &ListenArgs::default())?)?;
    let status: Status = client.get("/v1/status")?;
    println!(
        "chain {}, block {}, {} transactions",
        status.ledger.chain, status.ledger.height, status.ledger.transactions
    );

    // The REST address answers the same route. Each line is one transaction as JSON, and the newest comes first.
    let route = format!("/v1/buckets/{}/log", segment(bucket.as_bytes()));
    let (mut files, mut bytes) = (0, 0);
    client.lines(Method::GET, &route, None::<&()>, |line: LogLine, _json| {
        let place = line.block.map_or("pending".to_owned(), |block| format!("block {block}"));
        let path = line.path.text();
        let content = line.blake3.as_deref().unwrap_or("-");
        println!("{place:>10}  {}  {:<8} {path}  {content}", line.time, line.op);
        files += 1;
        bytes += line.size.unwrap_or(0);
        Ok(())
    })?;
    println!("{files} transactions, {bytes} bytes put");
    Ok(client.close()?)
}
