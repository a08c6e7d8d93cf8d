//! Turns events and problems of the node into notifications of the desktop.

use crate::texts::texts;
use crate::{Message, node};
use serde_json::Value;
use std::collections::HashMap;
use std::time::Duration;
use tao::event_loop::EventLoopProxy;

/// The pause between two attempts to reach a node that has stopped.
const AGAIN: Duration = Duration::from_secs(2);
/// The pause between two requests for the list of problems.
const PROBLEMS_EVERY: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(crate) struct News {
    title: String,
    text: String,
}

impl News {
    pub(crate) fn new(title: &str, text: &str) -> News {
        News { title: title.to_owned(), text: text.to_owned() }
    }

    /// Show a notification, without waiting for the desktop.
    pub(crate) fn show(self) {
        std::thread::spawn(move || {
            if let Err(error) = self.send() {
                eprintln!("wizefs-desktop: cannot show a notification: {error}");
            }
        });
    }

    fn send(&self) -> zbus::Result<()> {
        // Desktops read the text as markup, but not the title.
        let text = gtk::glib::markup_escape_text(&self.text);
        let (actions, hints) = (Vec::<&str>::new(), HashMap::<&str, zbus::Variant<'_>>::new());
        let note = ("wizefs", 0_u32, "wizefs", &self.title, text.as_str(), actions, hints, -1_i32);
        let name = Some("org.freedesktop.Notifications");
        zbus::block_on(async {
            let session = zbus::Connection::session().await?;
            session.call_method(name, "/org/freedesktop/Notifications", name, "Notify", &note).await.map(drop)
        })
    }
}

/// Follow the node until this program ends. The node may stop and start at any time.
pub(crate) fn follow(main: EventLoopProxy<Message>) {
    std::thread::spawn(follow_problems);
    std::thread::spawn(move || {
        let mut ringing = Vec::new();
        loop {
            let mut lines = node::get("/v1/events").into_iter().flatten();
            while let Some(line) = lines.next() {
                if line == "event: message" {
                    new_calls(&mut ringing).into_iter().for_each(|news| drop(main.send_event(Message::News(news))));
                }
                let Some(name @ ("verify" | "import")) = line.strip_prefix("event: ") else { continue };
                let event = lines.find_map(|line| serde_json::from_str(line.strip_prefix("data: ")?).ok());
                if let Some(news) = event.and_then(|event| news_of(name, &event)) {
                    main.send_event(Message::News(news)).ok();
                }
            }
            std::thread::sleep(AGAIN);
        }
    });
}

/// Announce each problem once, whether or not the window is open.
fn follow_problems() {
    let mut announced: Vec<String> = Vec::new();
    loop {
        if let Some(list) = json_at("/v1/problems")
            && let Some(problems) = list["problems"].as_array()
        {
            let key = |problem: &Value| format!("{} {} {}", problem["code"], problem["subject"], problem["severity"]);
            let new = problems.iter().filter(|problem| !announced.contains(&key(problem)));
            let messages: Vec<&str> = new.filter_map(|problem| problem["message"].as_str()).collect();

            if !messages.is_empty() {
                News::new(texts().needs_attention, &messages.join("\n")).show();
            }
            announced = problems.iter().map(key).collect();
        }
        std::thread::sleep(PROBLEMS_EVERY);
    }
}

/// The calls that have begun to ring. `ringing` has the ids of those that were announced.
fn new_calls(ringing: &mut Vec<Value>) -> Vec<News> {
    let Some(recent) = json_at("/v1/calls") else { return Vec::new() };
    let calls = recent["calls"].as_array().into_iter().flatten();
    let calls: Vec<&Value> = calls.filter(|call| call["mine"] == false && call["state"] == "ringing").collect();
    let announced = std::mem::replace(ringing, calls.iter().map(|call| call["id"].clone()).collect());
    let new = calls.into_iter().filter(|call| !announced.contains(&call["id"]));
    new.filter_map(|call| Some(News::new(&format!("{} {}", call["who"].as_str()?, texts().is_calling), texts().answer)))
        .collect()
}

fn json_at(path: &str) -> Option<Value> {
    serde_json::from_str(&node::get(path).ok()?.next()?).ok()
}

fn news_of(name: &str, event: &Value) -> Option<News> {
    let text = match name {
        "verify" if event["checked"] == true => {
            let found = &bucket_of(event)?["checked"];
            let is_fine = ["damaged", "missing", "foreign"].iter().all(|what| found[what] == 0);
            found.is_object().then(|| if is_fine { texts().matches } else { texts().differs })?
        }
        "import" if event["ended"] == true => {
            let is_complete = bucket_of(event).is_some_and(|bucket| bucket["importing"].is_null());
            if is_complete { texts().recorded } else { texts().not_recorded }
        }
        _ => return None,
    };
    Some(News::new(event["bucket"].as_str()?, text))
}

/// The present state of the bucket that an event names.
fn bucket_of(event: &Value) -> Option<Value> {
    let all = json_at("/v1/buckets")?;
    all["buckets"].as_array()?.iter().find(|bucket| bucket["origin"] == event["bucket"]).cloned()
}
