//! Who makes a change: a process in the mount, or a client of the node.
//!
//! A thread acts for somebody while it serves that request. So the operations in between need no parameter for it. Actors are
//! only recorded, and decide no permission.

use std::cell::RefCell;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The most actors of one change that are named.
const MAX_NAMED: usize = 8;
/// How long the description of a process is used again. It may run another program by then.
const FRESH: Duration = Duration::from_millis(100);

thread_local! {
    static ACTING: RefCell<Subject> = const { RefCell::new(Subject::Known(Actors(None))) };
    /// The last process that was described on this thread: its user, its id, and when.
    static LAST: RefCell<Option<(u32, u32, Instant, Actors)>> = const { RefCell::new(None) };
}

/// One who has taken part in a change.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Actor {
    /// A process in the mount.
    Process {
        /// Its user.
        uid: u32,
        /// The user who had logged in, also after `sudo`.
        login: Option<u32>,
        /// The name of its program.
        program: Option<String>,
    },
    /// A client, as the node has described it.
    Client(Arc<str>),
    /// All after the eighth.
    Others,
    /// Nobody. It says that a put in an encrypted bucket is excluded, by the patterns with this number.
    Exclusion(u64),
}

/// All who have taken part in a change, each once. It is cheap to clone.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Actors(Option<Arc<[Actor]>>);

/// For whom a thread acts. A process is described only if it changes something.
#[derive(Debug, Clone)]
enum Subject {
    Known(Actors),
    Process { uid: u32, pid: u32 },
}

/// The thread acts for somebody until this is dropped.
#[derive(Debug)]
#[must_use]
pub struct Acting(Subject);

impl Drop for Acting {
    fn drop(&mut self) {
        ACTING.with_borrow_mut(|subject| std::mem::swap(subject, &mut self.0));
    }
}

impl Acting {
    pub(crate) fn for_process(uid: u32, pid: u32) -> Self {
        Self(ACTING.replace(Subject::Process { uid, pid }))
    }
}

impl From<Actor> for Actors {
    fn from(actor: Actor) -> Self {
        Self(Some(Arc::new([actor])))
    }
}

impl Actors {
    /// Those for whom this thread acts.
    pub fn current() -> Self {
        match ACTING.with_borrow(Subject::clone) {
            Subject::Known(actors) => actors,
            Subject::Process { uid, pid } => LAST.with_borrow_mut(|last| {
                last.take_if(|(user, id, since, _)| (*user, *id) != (uid, pid) || since.elapsed() > FRESH);
                let describe = || Actor::Process { uid, login: login_of(pid), program: program_of(pid) }.into();
                last.get_or_insert_with(|| (uid, pid, Instant::now(), describe())).3.clone()
            }),
        }
    }

    /// As [`Actors::current`], but nobody for a process, whose description costs system calls.
    pub(crate) fn current_client() -> Self {
        match ACTING.with_borrow(Subject::clone) {
            Subject::Known(actors) => actors,
            Subject::Process { .. } => Self::default(),
        }
    }

    /// Let this thread act for them.
    pub fn act(&self) -> Acting {
        Acting(ACTING.replace(Subject::Known(self.clone())))
    }

    /// Wrap `work`, so that its changes name the current actors of this thread when another thread does it.
    pub fn carry<T>(work: impl FnOnce() -> T) -> impl FnOnce() -> T {
        let actors = Self::current();
        move || {
            let _acting = actors.act();
            work()
        }
    }

    /// In the order in which they came.
    pub fn as_slice(&self) -> &[Actor] {
        self.0.as_deref().unwrap_or_default()
    }

    /// Whether nobody is known.
    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Those that are not among `others`.
    #[must_use]
    pub fn without(&self, others: &Self) -> Self {
        let rest: Arc<[Actor]> =
            self.as_slice().iter().filter(|one| !others.as_slice().contains(one)).cloned().collect();
        Self((!rest.is_empty()).then_some(rest))
    }

    /// Add `more`. Returns whether one of them joins earlier ones.
    pub(crate) fn add(&mut self, more: &Self) -> bool {
        if self.is_empty() {
            self.clone_from(more);
            return false;
        }
        let before = self.as_slice().len();
        for actor in more.as_slice() {
            let all = self.as_slice();
            if all.len() <= MAX_NAMED && !all.contains(actor) {
                let next = if all.len() == MAX_NAMED { &Actor::Others } else { actor };
                self.0 = Some(all.iter().chain([next]).cloned().collect());
            }
        }
        self.as_slice().len() > before
    }
}

/// The user who had logged in when a process was started.
pub fn login_of(pid: u32) -> Option<u32> {
    let text = std::fs::read_to_string(format!("/proc/{pid}/loginuid")).ok()?;
    text.trim().parse().ok().filter(|uid| *uid != u32::MAX)
}

/// The kernel refuses `exe` for the process of another user, but not its short name.
fn program_of(pid: u32) -> Option<String> {
    let name = match std::fs::read_link(format!("/proc/{pid}/exe")) {
        Ok(path) => path.file_name()?.as_bytes().to_vec(),
        Err(_) => std::fs::read(format!("/proc/{pid}/comm")).ok()?.strip_suffix(b"\n")?.to_vec(),
    };
    Some(String::from_utf8_lossy(name.strip_suffix(b" (deleted)").unwrap_or(&name)).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn user(uid: u32) -> Actors {
        Actor::Process { uid, login: None, program: None }.into()
    }

    #[test]
    fn each_actor_counts_once_and_all_after_the_eighth_as_others() {
        let mut all = Actors::default();
        assert_eq!([1, 1, 2].map(|uid| all.add(&user(uid))), [false, false, true]);
        assert!(!all.add(&Actors::default()));
        (3..20).for_each(|uid| _ = all.add(&user(uid)));
        assert_eq!(all.as_slice()[7..], [user(8).as_slice()[0].clone(), Actor::Others]);
    }

    #[test]
    fn a_thread_acts_for_a_process_only_for_a_while() {
        let outer = user(7).act();
        let inner = Acting::for_process(5, std::process::id());
        let own = std::env::current_exe().unwrap().file_name().unwrap().to_str().map(str::to_owned);
        assert!(matches!(Actors::current().as_slice(), [Actor::Process { uid: 5, program, .. }] if *program == own));
        drop(inner);
        assert_eq!(Actors::current(), user(7));
        drop(outer);
        assert!(Actors::current().is_empty());
    }
}
