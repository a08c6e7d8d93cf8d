//! What the error replies of S3 mean: which may pass, and what the user can do about the others.

use super::transfer::Reply;
use jiff::Timestamp;
use wizefs_api::error::{Error, Kind};
use wizefs_api::name::escape;

/// Servers refuse signatures from a clock that differs by more than this many seconds. Some allow less.
const SKEW_SECONDS: u64 = 300;

/// Whether the code or the message of a reply has one of these words. Several providers have only `AccessDenied` as their code.
fn mentions(reply: &Reply, words: &[&str]) -> bool {
    let said = ["Code", "Message"].map(|name| reply.field(name).unwrap_or_default()).join(" ").to_ascii_lowercase();
    words.iter().any(|word| said.contains(word))
}

/// Whether a bucket lock or a retention rule protects the object.
pub(super) fn is_locked(reply: &Reply) -> bool {
    mentions(reply, &["objectlocked", "object lock", "retentionpolicynotmet", "worm protected", "immutable"])
}

/// Whether the server has failed to read. MinIO has its own code for an object whose disks have no quorum.
pub(super) fn is_unreadable(reply: &Reply) -> bool {
    reply.status == 500 || mentions(reply, &["slowdownread"])
}

fn is_full(reply: &Reply) -> bool {
    let words = ["quotaexceeded", "storagefull", "storage cap", "quota is reached", "quota exceeded", "storage quota"];
    reply.status == 507 || reply.status != 429 && mentions(reply, &words)
}

/// Whether the same request may succeed in a moment. 409 means that another write of the name is under way.
pub fn may_pass(reply: &Reply) -> bool {
    match reply.status.as_u16() {
        _ if is_locked(reply) || is_full(reply) => false,
        408 | 409 | 429 | 500 | 502 | 503 | 504 => true,
        400 => matches!(reply.field("Code").as_deref(), Some("RequestTimeout" | "BadDigest" | "IncompleteBody")),
        _ => false,
    }
}

/// A server's words, short and harmless on a terminal.
fn quoted(text: &str) -> String {
    escape(&text.chars().take(200).collect::<String>())
}

/// The region that a server expects.
fn region_in(reply: &Reply) -> Option<String> {
    let in_message = || {
        let message = reply.field("Message")?.replace("&apos;", "'").replace("&#39;", "'");
        Some(message.split_once("expecting '")?.1.split_once('\'')?.0.to_owned())
    };
    reply.header("x-amz-bucket-region").map(str::to_owned).or_else(|| reply.field("Region")).or_else(in_message)
}

/// The seconds by which the clocks of this machine and of the server differ.
fn skew(reply: &Reply) -> Option<u64> {
    let theirs = jiff::fmt::rfc2822::DateTimeParser::new().parse_timestamp(reply.header("date")?).ok()?;
    Some(theirs.as_second().abs_diff(Timestamp::now().as_second()))
}

/// The error for a reply that is no success. The request was signed for `region`.
pub fn error(reply: &Reply, server: &str, region: &str) -> Error {
    let (status, code) = (reply.status.as_u16(), reply.field("Code").unwrap_or_default());
    let words = [Some(code.clone()), reply.field("Message")].into_iter().flatten().filter(|text| !text.is_empty());
    let words = words.fold(status.to_string(), |all, text| format!("{all}, {}", quoted(&text)));
    let away = |text: String| Error::new(Kind::Unreachable, text);
    let is_of_signature = matches!(status, 400 | 401 | 403);
    let other_region = region_in(reply).filter(|other| !other.is_empty() && other != region);
    if let Some(other) = other_region.filter(|_| is_of_signature || reply.status.is_redirection()) {
        let (other, host) =
            (quoted(&other), reply.field("Endpoint").map(|host| format!(", and the host {}", quoted(&host))));
        let error = away(format!("the bucket at {server} is in the region {other}, and not in {region}"));
        return error.hint(format!("give --region {other}{}", host.unwrap_or_default()));
    }
    if is_of_signature && (code == "RequestTimeTooSkewed" || skew(reply) > Some(SKEW_SECONDS)) {
        let by = skew(reply).map(|seconds| format!(" by {} minutes", seconds / 60)).unwrap_or_default();
        let text = format!("{server} refuses the request, because its clock and that of this machine differ{by}");
        return away(text).hint("set the clock of this machine");
    }
    match (status, code.as_str()) {
        (300..=399, _) => {
            let location = reply.header("location").and_then(|url| url.parse::<url::Url>().ok());
            let host = reply.field("Endpoint").or_else(|| Some(location?.authority().to_owned()));
            let host = host.map_or_else(|| "another address".to_owned(), |host| quoted(&host));
            away(format!("{server} redirects to {host}")).hint("give the address that the bucket has there")
        }
        (_, "NoSuchBucket") => {
            away(format!("{server} has no such bucket")).hint("create it there, or check the address")
        }
        (_, "InvalidObjectState") => {
            away(format!("{server} has moved objects into an archive")).hint("restore them there, and end that rule")
        }
        _ if is_full(reply) => {
            Error::new(Kind::NoSpace, format!("{server} has no room: {words}")).hint("raise the quota of the bucket")
        }
        _ if is_locked(reply) => Error::new(Kind::Unauthorised, format!("{server} has locked the object: {words}"))
            .hint("it can be deleted when the lock of the bucket ends"),
        _ if mentions(reply, &["cap exceeded"]) => {
            away(format!("{server} has reached a limit of the account: {words}")).hint("raise that cap, or wait a day")
        }
        (401 | 403, _) | (_, "ExpiredToken" | "InvalidToken" | "TokenRefreshRequired") => {
            Error::new(Kind::Unauthorised, format!("{server} refuses the key: {words}")).hint(
                "it must list, read, write and delete. wizefs offsite add, with the same address, takes a new key",
            )
        }
        (429 | 503, _) => away(format!("{server} asks to slow down: {words}")).hint("try again later"),
        _ => away(format!("{server} answers {words}")).hint("check the address of the store, or try again later"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_refusal_is_repeated_or_names_its_cause() {
        let check = |status: u16, header: Option<(&'static str, &str)>, fields: &str, expect: (bool, u8, &str)| {
            let headers =
                header.map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).into_iter().collect();
            let reply =
                Reply { status: status.try_into().unwrap(), headers, body: format!("<Error>{fields}</Error>").into() };
            let error = error(&reply, "s3.example", "us-east-1");
            let said = format!("{error}; {}", error.hint.clone().unwrap());
            assert_eq!((may_pass(&reply), error.kind.exit()), (expect.0, expect.1), "{said}");
            assert!(said.contains(expect.2), "{said}");
        };
        let region = Some(("x-amz-bucket-region", "eu-west-1"));
        check(
            301,
            region,
            "<Code>PermanentRedirect</Code><Endpoint>a.eu</Endpoint>",
            (false, 60, "eu-west-1, and the host a.eu"),
        );
        check(
            400,
            None,
            "<Message>the region 'us-east-1' is wrong; expecting 'auto'</Message>",
            (false, 60, "--region auto"),
        );
        check(307, Some(("location", "https://b.example/a?X-Amz-Signature=1")), "", (false, 60, "to b.example;"));
        check(403, Some(("date", "Sun, 06 Nov 1994 08:49:37 GMT")), "<Code>AccessDenied</Code>", (false, 60, "clock"));
        check(403, None, "<Code>RequestTimeTooSkewed</Code>", (false, 60, "clock"));
        check(
            403,
            Some(("x-amz-bucket-region", "us-east-1")),
            "<Code>SignatureDoesNotMatch</Code>",
            (false, 61, "DoesNotMatch"),
        );
        check(400, None, "<Code>ExpiredToken</Code>", (false, 61, "takes a new key"));
        let full = (false, Kind::NoSpace.exit(), "has no room");
        check(400, None, "<Code>XMinioAdminBucketQuotaExceeded</Code>", full);
        check(
            403,
            None,
            "<Code>AccessDenied</Code><Message>Cannot upload files, storage cap exceeded.</Message>",
            full,
        );
        check(403, None, "<Code>AccessDenied</Code><Message>Forbidden: Bucket size quota is reached</Message>", full);
        check(403, None, "<Code>AccessDenied</Code><Message>download cap exceeded</Message>", (false, 60, "raise"));
        check(409, None, "<Code>ObjectLockedByBucketPolicy</Code>", (false, 61, "has locked"));
        check(404, None, "<Code>NoSuchBucket</Code>", (false, 60, "no such bucket"));
        check(409, None, "<Code>ConditionalRequestConflict</Code>", (true, 60, "409"));
        check(400, None, "<Code>RequestTimeout</Code>", (true, 60, "RequestTimeout"));
        check(
            503,
            None,
            "<Code>SlowDown</Code><Message>\u{1b}[2J</Message>",
            (true, 60, "slow down: 503, SlowDown, \\"),
        );
    }
}
