//! Sends messages for `wizefs share` and `wizefs chat`, and says what became of them.

use super::get;
use crate::client::Client;
use crate::terminal::Terminal;
use axum::http::Method;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::{Target, pasted};
use wizefs_api::quantity::{count, short};
use wizefs_api::url::{segment, segments};
use wizefs_api::{Changed, Contacts, Delivery, FileAt, Message, Messages, NewMessage, Stopping};
use wizefs_mail::PASSPHRASE;
use wizefs_mail::format::sealing;

/// Among how many of the newest messages one is looked for that was just sent.
const RECENT: usize = 20;

pub(super) fn conversation_uri(who: &str) -> String {
    format!("/v1/messages/{}", segment(who.as_bytes()))
}

pub(super) fn file_uri(file: &FileAt) -> String {
    format!("/v1/buckets/{}/files/{}", file.bucket, segments(file.path.as_bytes()))
}

/// Read `ORIGIN/PATH`, or a path in a mount.
pub(super) fn file_at(context: &super::Context, target: &OsStr) -> Result<FileAt> {
    let Target { bucket, path, .. } = super::real_path::target(context, target)?;
    let odd =
        |_| Error::new(Kind::BadPath, format!("the name {path} is not UTF-8")).hint("rename it, or share its folder");
    Ok(FileAt { bucket, path: String::from_utf8(path.as_bytes().to_vec()).map_err(odd)?, range: None })
}

/// Deliver and fetch once if this process is the node, because no other one does it.
pub(super) fn exchange(client: &Client) -> Result<()> {
    if !client.is_own() {
        return Ok(());
    }
    let done = client.call::<Messages>(Method::POST, "/v1/letters/exchange", None::<&()>);
    // After a signal, the node must not go on waiting for a box.
    done.inspect_err(|_| drop(client.call::<Stopping>(Method::POST, "/v1/stop", None::<&()>))).map(drop)
}

/// Say how to get a first contact, and how to accept strangers.
pub(super) fn hint_at_people(out: &Terminal, found: &Contacts) {
    if found.contacts.is_empty() {
        out.hint("there are no contacts yet: wizefs contact --help");
    }
    for stranger in found.contacts.iter().filter(|contact| contact.request) {
        let claimed = stranger.card_name.as_deref().unwrap_or_default();
        out.hint(&format!(
            "a stranger with the name {claimed:?} wrote; to accept: wizefs contact add NAME {}",
            stranger.name
        ));
    }
}

/// The other side of a message, with only the beginning of a key.
pub(super) fn who(message: &Message) -> &str {
    if sealing::is_recipient(&message.who) {
        short(&message.who).split(' ').next().unwrap_or_default()
    } else {
        &message.who
    }
}

/// What a message carries, in a few words.
pub(super) fn subject(message: &Message) -> String {
    match &message.files[..] {
        [] => "the message".to_owned(),
        [one] => one.range.map_or(one.name.clone(), |[first, last]| format!("{} (bytes {first}-{last})", one.name)),
        many => count(many.len() as u64, "file"),
    }
}

/// What became of a message, in a few words.
pub(super) fn state(message: &Message) -> String {
    let way = match message.state {
        Delivery::Waiting => "waiting",
        Delivery::Posted if message.ended.is_some() => "no receipt",
        Delivery::Posted => "in the box",
        Delivery::ByHand => "by hand",
        Delivery::Received => "received",
        Delivery::Failed => "not delivered",
    };
    let (ended, removed) = (message.ended.as_ref().map(|_| "ended"), message.removed.as_ref().map(|_| "removed"));
    [Some(way), message.problem.as_deref(), ended, removed].into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// Send a message to each of these people. Sealed files go to `output`, or into the current folder.
pub(super) fn send(
    out: &Terminal,
    client: &Client,
    people: &[&str],
    new: &NewMessage,
    output: Option<&Path>,
) -> Result<()> {
    let people: BTreeSet<&str> = people.iter().copied().collect();
    let newest = |who: &str, n: usize| client.get::<Messages>(&format!("{}?n={n}", conversation_uri(who)));
    // A mistake in the last name must not leave the message sent to the first.
    people.iter().try_for_each(|who| newest(who, 0).map(drop))?;
    let mut sent = Messages::of(Vec::new());
    for who in &people {
        let reply = client.call::<Messages>(Method::POST, &conversation_uri(who), Some(new));
        let reply = reply.map_err(|error| after_others(error, &sent.messages))?;
        sent.messages.extend(reply.messages);
        sent.problems = reply.problems;
    }
    sent.messages.iter().for_each(|message| note_unproven(out, message));
    let (is_alone, mut written) = (sent.messages.len() == 1, Vec::new());
    for message in &mut sent.messages {
        let Some(sealed) = message.sealed.take() else { continue };
        let path = match output {
            Some(file) if is_alone && !get::is_folder(file) => file.to_owned(),
            folder => free_name(folder.unwrap_or(Path::new("")), message, people.len() > 1),
        };
        let hint = format!("the sealed file is kept: wizefs get {} {} DEST", pasted(&sealed.path), sealed.bucket);
        get::save(out, client, &file_uri(&sealed), &path).map_err(|error| error.hint(hint))?;
        client.call::<Changed>(Method::DELETE, &file_uri(&sealed), None::<&()>)?;
        let whom =
            if new.passphrase.is_some() { "with the passphrase".to_owned() } else { format!("for {}", who(message)) };
        out.done(&format!("sealed {} {whom}; pass on the file {}", subject(message), path.display()));
        written.push(path.display().to_string());
    }
    if sent.messages.iter().any(|message| message.state != Delivery::ByHand) {
        exchange(client)?;
    }
    for message in sent.messages.iter_mut().filter(|message| message.state != Delivery::ByHand) {
        if let Some(now) = newest(&message.who, RECENT)?.messages.into_iter().find(|now| now.id == message.id) {
            *message = now;
        }
        report(out, message, client.is_own());
    }
    if let Some(failed) = sent.messages.iter().find(|message| message.state == Delivery::Failed) {
        return Err(Error::new(Kind::Refused, format!("{} for {}: {}", subject(failed), failed.who, state(failed))));
    }
    if written != ["-"] && out.json {
        out.document(&serde_json::json!({"v": sent.v, "messages": sent.messages, "files": written}))?;
    } else if written != ["-"] {
        sent.messages.iter().try_for_each(|message| out.id(&message.id))?;
    }
    super::expect_complete(&sent.problems)
}

fn note_unproven(out: &Terminal, message: &Message) {
    let moved = message.files.iter().filter(|file| !file.proven && !file.foreign && file.range.is_none());
    let names: Vec<String> = moved.map(|file| file.name.clone()).collect();
    if !names.is_empty() {
        out.note(&format!(
            "{} gets no proof of these, because it would show a former path: {}",
            who(message),
            listed(&names)
        ));
    }
}

/// Add to a failure who has got the message before it.
fn after_others(error: Error, sent: &[Message]) -> Error {
    let people: BTreeSet<&str> = sent.iter().map(who).collect();
    if people.is_empty() {
        return error;
    }
    Error { message: format!("{error}; it was already written to {}", Vec::from_iter(people).join(", ")), ..error }
}

fn report(out: &Terminal, message: &Message, is_without_node: bool) {
    let (what, who) = (subject(message), &message.who);
    match message.state {
        Delivery::Failed => {}
        Delivery::Waiting if is_without_node => {
            out.done(&format!("sealed {what} for {who}; the letter is waiting here"));
            out.hint("wizefs node keeps trying to deliver it; wizefs chat tries once");
        }
        Delivery::Waiting => {
            out.done(&format!("sealed {what} for {who}; the letter is on its way"));
            message.problem.iter().for_each(|problem| out.alert(problem));
        }
        _ => out.done(&format!("sealed {what} for {who}; the letter is in the box")),
    }
}

/// A name for a sealed file that replaces nothing.
fn free_name(folder: &Path, message: &Message, names_who: bool) -> PathBuf {
    let name = match &message.files[..] {
        [one] if names_who => format!("{}.{}", one.name, who(message)),
        [one] => one.name.clone(),
        [first, ..] if message.who == PASSPHRASE => format!("{}.zip", first.name.split('/').next().unwrap_or_default()),
        _ => format!("for-{}", who(message)),
    };
    let names = [name.clone(), format!("{name}.{}", short(&message.id))].map(|name| folder.join(name + ".age"));
    let is_free = |path: &PathBuf| path.symlink_metadata().is_err_and(|e| e.kind() == std::io::ErrorKind::NotFound);
    names.into_iter().find(is_free).unwrap_or_else(|| folder.join(format!("{}.age", message.id)))
}
