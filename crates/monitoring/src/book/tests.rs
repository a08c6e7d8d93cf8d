//! The life of problems in simulated time. Times are seconds.

use super::*;

const DAY: u64 = 86_400;

fn lacking(message: &str) -> Problem {
    Problem::new(Code::VERSIONS_MISSING, "docs", message, "remedy")
}

/// Inspect, deliver what is due, and restart.
fn step(book: &mut Book, second: u64, found: &[Problem]) -> Vec<Event> {
    let now_us = second * 1_000_000;
    book.update(found.to_vec(), now_us);
    let events = book.due_events(now_us, WARM_UP);
    for (event, problem) in &events {
        book.note_delivery(*event, problem, now_us);
    }

    let restarted: Book = serde_json::from_slice(&serde_json::to_vec(book).unwrap()).unwrap();
    assert_eq!(restarted, *book);
    events.into_iter().map(|(event, _)| event).collect()
}

#[test]
fn a_problem_is_announced_at_its_start_each_week_and_at_its_end() {
    let mut book = Book::default();
    let found = [lacking("one")];
    assert_eq!(step(&mut book, 0, &found), []);
    assert_eq!(step(&mut book, 10, &found), [Event::Began]);

    for day in 1..90 {
        let expected = if day % 7 == 0 { vec![Event::Continues] } else { Vec::new() };
        assert_eq!(step(&mut book, day * DAY + 10, &found), expected, "day {day}");
    }
    assert_eq!(book.list().problems[0].since, "1970-01-01T00:00:00Z");

    assert_eq!(step(&mut book, 90 * DAY, &[]), []);
    assert_eq!(book.list().problems, []);
    assert_eq!(book.due_events((90 * DAY + 10) * 1_000_000, Duration::ZERO), []);
    assert_eq!(step(&mut book, 90 * DAY + 10, &[]), [Event::Ended]);
    assert_eq!(book, Book::default());
}

#[test]
fn a_tolerated_state_counts_only_when_it_lasts() {
    let mut book = Book::default();
    let found = [lacking("one").after(MINUTE)];
    for (second, found) in [(0, &found[..]), (59, &found), (60, &[]), (61, &found), (120, &found)] {
        step(&mut book, second, found);
        assert_eq!(book.list().problems, [], "second {second}");
    }

    step(&mut book, 121, &found);
    assert_eq!(book.list().problems.len(), 1);
}

#[test]
fn a_problem_with_patience_is_listed_at_once_and_alerts_only_when_it_lasts_or_turns_urgent() {
    let away = [Problem { patience: 10 * MINUTE, ..lacking("away") }];
    for (second, later) in [(600, &away), (400, &[lacking("full")])] {
        let mut book = Book::default();
        for (second, found) in [(0, &away[..]), (300, &away)] {
            assert_eq!(step(&mut book, second, found), []);
            assert!(book.list().problems.len() == 1 && book.is_well());
        }
        assert_eq!(step(&mut book.clone(), 599, &[]), [], "its end is no news either");

        assert_eq!(step(&mut book, second, later), [Event::Began]);
        assert!(!book.is_well());
    }
}

#[test]
fn a_problem_does_not_end_while_its_state_is_unreadable() {
    let error = Error::new(Kind::Failed, "no");
    for (area, subject, stays) in [("versions", "docs", true), ("node", "", true), ("versions", "other", false)] {
        let mut book = Book::default();
        step(&mut book, 0, &[lacking("one")]);
        step(&mut book, 1, &[Problem::unreadable(area, subject, "unknown", &error)]);
        assert_eq!(book.list().problems.len(), 1 + usize::from(stays), "{area} {subject}");
    }
}

#[test]
fn an_acknowledged_or_announced_problem_is_announced_again_when_it_gets_worse() {
    let mut book = Book::default();
    let wanted = Acknowledgement { code: "versions-missing".to_owned(), subject: None };
    step(&mut book, 0, &[lacking("one")]);
    step(&mut book, 10, &[lacking("one")]);

    book.acknowledge(&wanted).unwrap();
    assert_eq!(step(&mut book, 20, &[lacking("one")]), [Event::Acknowledged]);
    // A command without a node may see another message.
    book.update(vec![lacking("two")], 21_000_000);
    assert_eq!(step(&mut book, 30 * DAY, &[lacking("one")]), []);
    assert_eq!(book.list().problems, []);

    assert_eq!(step(&mut book, 31 * DAY, &[lacking("two")]), [Event::Began]);
    assert_eq!(step(&mut book, 32 * DAY, &[lacking("two").fatal()]), [Event::Began]);
    assert_eq!(book.acknowledge(&wanted).unwrap_err().kind, Kind::Refused);
}

#[test]
fn a_message_that_the_hook_has_not_taken_is_delivered_after_the_problem_has_ended() {
    let mut book = Book::default();
    book.update(vec![lacking("one")], 0);
    book.note_attempt(&lacking("one"));
    book.update(Vec::new(), 1);

    assert_eq!(step(&mut book, DAY, &[]), [Event::Began]);
    assert_eq!(step(&mut book, DAY, &[]), [Event::Ended]);
}
