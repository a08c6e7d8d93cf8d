//! The interface of wizefs in its own window, with notifications and an icon in the tray.
//!
//! The window shows the page that the node serves, and gives the page nothing that a browser would not. `wizefs ui` starts the node
//! or finds it, so this program has no settings.

mod files;
mod news;
mod node;
mod texts;
mod trace;
mod tray;
mod window;

use gtk::glib::{ChecksumType, compute_checksum_for_data};
use gtk::prelude::{ApplicationExt, DialogExt, GtkWindowExt};
use std::os::unix::ffi::OsStrExt;
use std::process::ExitCode;
use tao::event::{Event, StartCause, WindowEvent};
use tao::event_loop::{ControlFlow, EventLoopBuilder, EventLoopWindowTarget};
use tao::platform::unix::{EventLoopBuilderExtUnix, EventLoopWindowTargetExtUnix};
use window::PageWindow;

const HELP: &str = "\
Show the interface of wizefs in its own window. WIZEFS_ROOT names the root folder.

Usage: wizefs-desktop [--login]

  --login   Start without a window, and only if `wizefs login` is on";

/// What other threads send to the thread that has the window.
#[derive(Debug)]
enum Message {
    Open,
    Quit,
    /// Whether the desktop has a tray now.
    Tray(bool),
    News(news::News),
}

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

fn main() -> ExitCode {
    let args: Vec<_> = std::env::args_os().skip(1).collect();
    let done = match args.as_slice() {
        [] => run(false),
        [flag] if flag == "--login" => node::starts_at_login().and_then(|on| if on { run(true) } else { Ok(()) }),
        [flag] if flag == "--help" || flag == "-h" => {
            println!("{HELP}");
            Ok(())
        }
        _ => {
            eprintln!("{HELP}");
            return ExitCode::from(2);
        }
    };
    let Err(error) = done else { return ExitCode::SUCCESS };
    eprintln!("wizefs-desktop: {error}");
    ExitCode::FAILURE
}

fn run(at_login: bool) -> Result<()> {
    // Otherwise the window stays white on many machines with NVIDIA's driver.
    if std::env::var_os("WEBKIT_DISABLE_DMABUF_RENDERER").is_none() {
        // SAFETY: there is no other thread yet.
        unsafe { std::env::set_var("WEBKIT_DISABLE_DMABUF_RENDERER", "1") };
    }
    gtk::init().map_err(|_| "there is no screen; `wizefs ui --print` prints a link for a browser")?;
    gtk::Window::set_default_icon_name("wizefs");
    // One process runs for each root folder. When another one starts, the first one gets `StartCause::Init` again.
    let root = compute_checksum_for_data(ChecksumType::Sha256, node::root().as_os_str().as_bytes()).unwrap_or_default();
    let events = EventLoopBuilder::with_user_event().with_app_id(format!("invalid.wizefs.root{root}")).build();
    if events.gtk_app().is_remote() {
        return if at_login { Ok(()) } else { activate_first(events.gtk_app()) };
    }
    news::follow(events.create_proxy());
    tray::show(events.create_proxy());
    let mut desktop = Desktop { window: None, has_tray: false, starts_hidden: at_login };
    events.run(move |event, target, flow| *flow = desktop.handle(event, target))
}

/// Ask the process that runs already to show its window.
fn activate_first(app: &gtk::Application) -> Result<()> {
    app.activate();
    // Another thread sends the request, which is lost if this process ends first.
    Ok(app.dbus_connection().ok_or("there is no session bus")?.flush_sync(gtk::gio::Cancellable::NONE)?)
}

struct Desktop {
    window: Option<PageWindow>,
    has_tray: bool,
    starts_hidden: bool,
}

impl Desktop {
    fn handle(&mut self, event: Event<'_, Message>, target: &EventLoopWindowTarget<Message>) -> ControlFlow {
        match event {
            Event::NewEvents(StartCause::Init) if self.starts_hidden => self.starts_hidden = false,
            Event::NewEvents(StartCause::Init) | Event::UserEvent(Message::Open) => {
                if let Err(error) = self.open(target) {
                    complain(&error.to_string());
                    if self.window.is_none() {
                        return ControlFlow::ExitWithCode(1);
                    }
                }
            }
            Event::WindowEvent { event: WindowEvent::CloseRequested, .. } => match &self.window {
                Some(window) if self.has_tray => window.hide(),
                _ => return ControlFlow::Exit,
            },
            Event::UserEvent(Message::Quit) => return ControlFlow::Exit,
            Event::UserEvent(Message::Tray(is_there)) => self.has_tray = is_there,
            Event::UserEvent(Message::News(news)) if !self.window.as_ref().is_some_and(PageWindow::is_in_use) => {
                news.show()
            }
            _ => {}
        }
        ControlFlow::Wait
    }

    /// Show the window, with a new ticket, because the node may have stopped since the last time.
    fn open(&mut self, target: &EventLoopWindowTarget<Message>) -> Result<()> {
        let link = node::link()?;
        if link.starts_with("https:") {
            return Err(texts::texts().needs_browser.into());
        }
        match &self.window {
            Some(window) if window.is_for(&link) => window.show(&link)?,
            _ => self.window = Some(PageWindow::new(target, &link)?),
        }
        Ok(())
    }
}

/// Show a failure in a dialog too, because a program that is started from a menu has no terminal.
fn complain(text: &str) {
    eprintln!("wizefs-desktop: {text}");
    let title = texts::texts().cannot_open;
    let dialog = gtk::MessageDialog::builder().message_type(gtk::MessageType::Error).buttons(gtk::ButtonsType::Close);
    let dialog = dialog.title(title).text(title).secondary_text(text).build();
    dialog.run();
    dialog.close();
}
