//! The window with the node's page.

use crate::news::News;
use crate::texts::texts;
use crate::{Message, Result, files, node, trace};
use gtk::prelude::{GtkWindowExt, WidgetExt};
use gtk::{gdk, glib};
use std::process::Command;
use tao::dpi::LogicalSize;
use tao::event_loop::EventLoopWindowTarget;
use tao::platform::unix::WindowExtUnix;
use tao::window::{Window, WindowBuilder};
use webkit2gtk::WebViewExt;
use wry::{NewWindowResponse, WebContext, WebView, WebViewBuilder, WebViewBuilderExtUnix, WebViewExtUnix};

pub(crate) struct PageWindow {
    page: WebView,
    window: Window,
    origin: String,
}

impl PageWindow {
    /// Open a window with a link of `wizefs ui`.
    pub(crate) fn new(target: &EventLoopWindowTarget<Message>, link: &str) -> Result<PageWindow> {
        let window =
            WindowBuilder::new().with_title("wizefs").with_inner_size(LogicalSize::new(1200, 760)).build(target)?;
        let origin = link.split("/ui/").next().unwrap_or_default().to_owned();
        let (own, frame) = (origin.clone(), window.gtk_window().clone());
        let page_at = format!("{origin}/ui/#");
        // The page keeps its language and colours there.
        let mut storage = WebContext::new(Some(glib::user_data_dir().join("wizefs-desktop")));
        let page = WebViewBuilder::new_with_web_context(&mut storage)
            .with_url(link)
            .with_initialization_script(files::SCRIPT)
            .with_document_title_changed_handler(move |title| frame.set_title(&title))
            .with_navigation_handler(move |to| is_own(&own, &to))
            .with_new_window_req_handler(move |to, _| {
                let place = to.strip_prefix(&page_at).map(str::to_owned);
                open_in_browser(to, place);
                NewWindowResponse::Deny
            })
            // wry chooses a free name in the user's folder for downloads.
            .with_download_started_handler(|_, _| true)
            .with_download_completed_handler(|_, path, _| match path {
                Some(path) => News::new(texts().saved, &path.to_string_lossy()).show(),
                None => News::new("wizefs", texts().not_saved).show(),
            })
            .build_gtk(window.default_vbox().ok_or("the window has no place for a page")?)?;
        trace::connect(&page.webview());
        files::connect(&page.webview());
        page.webview().connect_key_press_event(zoom);
        Ok(PageWindow { page, window, origin })
    }

    /// Whether the link leads to the node that this window shows.
    pub(crate) fn is_for(&self, link: &str) -> bool {
        is_own(&self.origin, link)
    }

    /// Bring the window to the front. The page takes the ticket of the link without loading again.
    pub(crate) fn show(&self, link: &str) -> Result<()> {
        self.window.gtk_window().present();
        Ok(self.page.load_url(link)?)
    }

    /// Hide the window. Uploads continue.
    pub(crate) fn hide(&self) {
        self.window.gtk_window().hide();
    }

    pub(crate) fn is_in_use(&self) -> bool {
        self.window.is_visible() && self.window.is_focused()
    }
}

/// Ctrl with +, - and 0, as in a browser.
fn zoom(page: &webkit2gtk::WebView, key: &gdk::EventKey) -> glib::Propagation {
    let level = match key.keyval().to_unicode().filter(|_| key.state().contains(gdk::ModifierType::CONTROL_MASK)) {
        Some('+' | '=') => page.zoom_level() + 0.25,
        Some('-') => page.zoom_level() - 0.25,
        Some('0') => 1.0,
        _ => return glib::Propagation::Proceed,
    };
    page.set_zoom_level(level.clamp(0.5, 4.0));
    glib::Propagation::Stop
}

/// Whether an address belongs to the node's page. Previews and saved files have addresses that begin with `blob:`.
fn is_own(origin: &str, to: &str) -> bool {
    let rest = to.strip_prefix("blob:").unwrap_or(to).strip_prefix(origin);
    rest.is_some_and(|rest| rest.starts_with('/')) || to == "about:blank"
}

/// Published sites open in the browser, where people see their address. So does a `place` of the node's page, with a new ticket,
/// because WebKitGTK can neither call nor record.
fn open_in_browser(address: String, place: Option<String>) {
    if address.starts_with("http://") || address.starts_with("https://") {
        std::thread::spawn(move || {
            let link = place.and_then(|place| Some(node::link().ok()? + &place));
            if !Command::new("xdg-open")
                .arg(link.as_ref().unwrap_or(&address))
                .status()
                .is_ok_and(|status| status.success())
            {
                News::new(texts().no_browser, &address).show();
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::is_own;

    #[test]
    fn the_window_shows_only_the_node() {
        let is_own = |to| is_own("http://127.0.0.1:1300", to);
        assert!(is_own("http://127.0.0.1:1300/ui/#ticket=1"));
        assert!(is_own("blob:http://127.0.0.1:1300/7d0b"));
        assert!(!is_own("http://127.0.0.1:13001/"));
        assert!(!is_own("http://127.0.0.1:1300@example.invalid/"));
        assert!(!is_own("file:///home/ann/dropped.html"));
    }
}
