//! A rescue that a node runs for its page. No node runs during a real one, so this process answers the page meanwhile.

use super::make_way;
use crate::cmd::Context;
use crate::terminal::interrupt;
use crate::terminal::warnings::heard;
use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::get;
use parking_lot::{Condvar, Mutex};
use std::cell::Cell;
use std::net::{SocketAddr, TcpStream};
use std::ops::ControlFlow;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use wizefs_api::Warns;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::problem::{Code, Problem};
use wizefs_api::response::json;
use wizefs_api::warning::Warning;
use wizefs_api::{ErrorBody, Progress, RescueBegun, Rescued, V, Warned, Working, now_us};
use wizefs_backup::Rescue;
use wizefs_datadir::config::{Listen, ListenArgs};
use wizefs_datadir::root::{Root, RootLock};
use wizefs_interface::failure_of;
use wizefs_node::rescue::rescue;
use wizefs_storage::catalog::incidents;
use wizefs_stores::Slot;
use wizefs_stores::credentials::Credentials;
use wizefs_stores::recovery::Recovery;
use wizefs_stores::settings::{self, Address};

/// The shortest time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(200);
/// How long a result waits for a page that may be closed.
const FETCH_TIMEOUT: Duration = Duration::from_secs(15);
/// How long a failed rescue waits for its owner to connect a disk or free some space. Later, `wizefs ui` continues it.
const RETRY_TIMEOUT: Duration = Duration::from_hours(1);
/// The last answer needs a moment to leave this process.
const LINGER: Duration = Duration::from_millis(200);
/// Has the address of the page, beside the plan of a rescue that it has begun.
const ADDRESS_FILE: &str = "rescue-page";
/// Anybody on this machine can read it, so it has no details.
const STOPPED: &str = "<!doctype html><html lang=en><meta name=viewport content=width=device-width><title>wizefs</title>\
    <p>Restoring from the backup has stopped. Check that the backup can be reached, and that this computer has enough free space.\
    <form method=post><label>Folder of the backup, if it has moved: <input name=folder></label> <button>Continue</button></form>\
    <p>This command continues too, and names the cause: <code>wizefs offsite rescue RECOVERY-FILE</code>";
const NOTHING: Progress = Progress { files: 0, bytes: 0 };

pub(super) fn run(context: &Context, from: Rescue, address: Option<SocketAddr>) -> Result<()> {
    // A node has no umask, and this process has inherited that.
    rustix::process::umask(rustix::fs::Mode::from_raw_mode(0o022));
    match address {
        Some(address) => replace_node(context, from, address),
        None => rehearse(context, &from),
    }
}

/// Continue the rescue that a page has begun in this root, if that was interrupted. Returns the address that shows it.
pub(crate) fn resume(context: &Context) -> Result<Option<SocketAddr>> {
    let root = Root::new(&context.config()?.root);
    let folder = settings::folder(&root);
    // Without that file, the command line has begun it, with options that are unknown here.
    let address = std::fs::read_to_string(folder.join(ADDRESS_FILE)).ok().and_then(|text| text.parse().ok());
    let (Some(address), Some(store)) = (address, Rescue::begun_at(&root)) else { return Ok(None) };
    if TcpStream::connect(address).is_ok() || RootLock::take(&root)?.is_none() {
        return Ok(Some(address));
    }

    let mut command = Command::new("/proc/self/exe");
    command.arg("--root").arg(root.path()).args(["--json", "offsite", "rescue"]).arg(Recovery::path(&root));
    command.args(["--for-page", &format!("--page-address={address}"), &format!("--from={store}")]);
    command.arg("--keyfile").arg(Credentials::path(&root, Slot::FIRST));
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).process_group(0);
    let failed = |e: std::io::Error| Error::io(Kind::Background, "cannot continue the rescue", &e);
    let mut child = command.spawn().map_err(failed)?;
    while TcpStream::connect(address).is_err() {
        if child.try_wait().map_err(failed)?.is_some() {
            return Err(failure_of(child));
        }
        std::thread::sleep(PROGRESS_INTERVAL);
    }
    Ok(Some(address))
}

/// Print the progress and the result. If the node no longer reads them, this ends.
fn rehearse(context: &Context, from: &Rescue) -> Result<()> {
    let printed = Cell::new(Instant::now());
    let rescued = rescue(&context.config()?, from, &|progress| {
        if printed.get().elapsed() < PROGRESS_INTERVAL {
            return ControlFlow::Continue(());
        }
        printed.set(Instant::now());
        match print(context, &Working::<()>::Progress { progress }) {
            Ok(()) => ControlFlow::Continue(()),
            Err(_) => ControlFlow::Break(()),
        }
    })?;
    print(context, &with_warnings(rescued))
}

fn print(context: &Context, line: &impl serde::Serialize) -> Result<()> {
    let text = serde_json::to_string(line).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
    context.out.raw(format!("{text}\n").as_bytes())
}

/// The choice of the store has its own warnings.
fn with_warnings(rescued: Rescued) -> Warned<Rescued> {
    let warnings = rescued.warnings();
    Warned::plain(rescued).listing(heard()).listing(warnings)
}

fn replace_node(context: &Context, from: Rescue, address: SocketAddr) -> Result<()> {
    // While the node runs, it can still show a wrong file or key.
    if Rescue::begun_at(&Root::new(&context.config()?.root)).is_none() {
        from.expect_store()?;
    }
    let id = wizefs_api::random::text().map_err(|e| Error::io(Kind::Internal, "cannot make an address", &e))?;
    let url = format!("/v1/rescues/{id}");
    print(context, &RescueBegun { v: V, url: url.clone() })?;

    let rescued = make_way(context, &from).and_then(|()| rescue_behind(context, from, address, &url));
    // Also after a failure, because the page has nobody else to ask. The addresses of other services are in the environment.
    let listen = ListenArgs { listen: Some(Listen::On(address)), ..ListenArgs::default() };
    context.with_lasting_node(&listen, |_| Ok(())).and(rescued)
}

/// Rescue, as often as the page asks for it, while this process has the address of the node.
fn rescue_behind(context: &Context, mut from: Rescue, address: SocketAddr, url: &str) -> Result<()> {
    let board = Arc::new(Board {
        step: Mutex::new(Step::Working(NOTHING)),
        changed: Condvar::new(),
        moved_to: Mutex::default(),
    });
    let _server = serve(address, url, Arc::clone(&board))?;
    let root = Root::new(&context.config()?.root);
    settings::save_secret(&root, Slot::FIRST, ADDRESS_FILE, address.to_string().as_bytes())?;
    interrupt::end_at_once();
    loop {
        if let Some(folder) = board.moved_to.lock().take() {
            from.settings.store = folder.to_string();
        }
        let rescued = rescue(&context.config()?, &from, &|progress| {
            board.show(Step::Working(progress));
            ControlFlow::Continue(())
        });
        match rescued {
            Ok(rescued) => {
                let result = with_warnings(rescued);
                let problem = as_problem(&result);
                if !board.show_for(Step::Done(Box::new(result)), FETCH_TIMEOUT) {
                    problem.iter().try_for_each(|problem| incidents::leave(&root, problem, now_us()))?;
                }
                std::thread::sleep(LINGER);
                return settings::remove_file(&root, Slot::FIRST, ADDRESS_FILE);
            }
            Err(error) if !board.show_for(Step::Failed(error.clone()), RETRY_TIMEOUT) => return Err(error),
            Err(_) => {}
        }
    }
}

/// What the owner must learn of a result that no page has fetched. The root that was set aside had no buckets.
fn as_problem(result: &Warned<Rescued>) -> Option<Problem> {
    let Rescued { lacks, gap, .. } = &result.reply;
    let mut parts = Vec::from_iter((!lacks.is_empty()).then(|| format!("these have not come back: {}", listed(lacks))));
    parts.extend(gap.as_ref().map(|gap| format!("later changes may be missing, because {gap}")));
    let matters = |warning: &&Warning| !warning.minor && warning.code != "former-root-kept";
    parts.extend(result.warning_list.iter().filter(matters).map(ToString::to_string));

    let message = format!("that its rescue needs attention: {}", parts.join("; "));
    (!parts.is_empty()).then(|| Problem::new(Code::RECOVERY_DIFFERS, "", message, "check these files and settings"))
}

/// What the page is told.
enum Step {
    Working(Progress),
    Failed(Error),
    Done(Box<Warned<Rescued>>),
}

struct Board {
    step: Mutex<Step>,
    /// The page has fetched the result, or has asked for another attempt.
    changed: Condvar,
    /// The folder that has the store now.
    moved_to: Mutex<Option<Address>>,
}

impl Board {
    fn show(&self, step: Step) {
        *self.step.lock() = step;
    }

    /// Returns whether the page has reacted in time.
    fn show_for(&self, step: Step, timeout: Duration) -> bool {
        let mut shown = self.step.lock();
        *shown = step;
        !self.changed.wait_for(&mut shown, timeout).timed_out()
    }
}

/// The server ends with its runtime. Only the path `url`, which is a secret of the page, gives details.
fn serve(address: SocketAddr, url: &str, board: Arc<Board>) -> Result<Runtime> {
    let failed = |e: std::io::Error| Error::io(Kind::Background, format!("cannot listen on {address}"), &e);
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().map_err(failed)?;
    let listener = runtime.block_on(tokio::net::TcpListener::bind(address)).map_err(failed)?;
    let routes = Router::new()
        .route(url, get(step).post(retry))
        .route("/ui/", get(reloaded).post(retry_reloaded))
        .fallback(busy);
    runtime.spawn(axum::serve(listener, routes.with_state(board)).into_future());
    Ok(runtime)
}

async fn step(State(board): State<Arc<Board>>) -> Response {
    match &*board.step.lock() {
        Step::Working(progress) => json(&Working::<()>::Progress { progress: *progress }),
        // With the status 200, the page can tell this from an answer of a node.
        Step::Failed(error) => json(&ErrorBody::from(error)),
        Step::Done(rescued) => {
            board.changed.notify_all();
            json(rescued)
        }
    }
}

async fn retry(State(board): State<Arc<Board>>) -> StatusCode {
    let mut step = board.step.lock();
    if matches!(*step, Step::Failed(_)) {
        *step = Step::Working(NOTHING);
        board.changed.notify_all();
    }
    StatusCode::NO_CONTENT
}

/// For a browser that has lost its page.
async fn reloaded(State(board): State<Arc<Board>>) -> Response {
    if matches!(*board.step.lock(), Step::Failed(_)) {
        return (StatusCode::SERVICE_UNAVAILABLE, Html(STOPPED)).into_response();
    }
    let text = "wizefs is restoring your files from the backup. This page loads again by itself.";
    (StatusCode::SERVICE_UNAVAILABLE, [(header::REFRESH, "5")], text).into_response()
}

/// Anybody on this machine can send the form, so it takes only a folder, which the key of the rescue must open.
async fn retry_reloaded(board: State<Arc<Board>>, form: String) -> Redirect {
    let typed = url::form_urlencoded::parse(form.as_bytes()).find(|(name, _)| name == "folder");
    let address = typed.and_then(|(_, folder)| Address::parse(folder.trim()).ok());
    *board.moved_to.lock() = address.filter(|address| matches!(address, Address::Folder(_)));
    retry(board).await;
    Redirect::to("/ui/")
}

async fn busy() -> Error {
    Error::new(Kind::Stopping, "wizefs is restoring from a backup")
}
