//! Says why the window is blank. Failures are warnings, and `G_MESSAGES_DEBUG=wizefs` shows each step of a load too.

use gtk::glib::{GString, g_debug, g_warning};
use webkit2gtk::{SettingsExt, WebResource, WebResourceExt, WebView, WebViewExt};

const DOMAIN: &str = "wizefs";

pub(crate) fn connect(page: &WebView) {
    if let Some(settings) = WebViewExt::settings(page) {
        settings.set_enable_write_console_messages_to_stdout(true);
    }

    page.connect_load_changed(|page, step| g_debug!(DOMAIN, "{step:?}: {}", without_ticket(page.uri())));
    page.connect_title_notify(|page| g_debug!(DOMAIN, "title: {}", page.title().unwrap_or_default()));
    page.connect_resource_load_started(|_, resource, _| follow(resource));
    page.connect_load_failed(|_, _, address, error| {
        g_warning!(DOMAIN, "cannot load {}: {error}", without_ticket(Some(address.into())));
        // WebKit shows its own page for the error.
        false
    });
    page.connect_web_process_terminated(|_, reason| g_warning!(DOMAIN, "WebKit's process has ended: {reason:?}"));
}

fn follow(resource: &WebResource) {
    g_debug!(DOMAIN, "requested: {}", without_ticket(resource.uri()));
    resource.connect_failed(|resource, error| g_debug!(DOMAIN, "failed: {}: {error}", without_ticket(resource.uri())));
    resource.connect_finished(|resource| g_debug!(DOMAIN, "ended: {}", without_ticket(resource.uri())));
}

/// An address without its query and its fragment, which may have a ticket. Other people may read the desktop's log.
fn without_ticket(address: Option<GString>) -> String {
    address.unwrap_or_default().split(['?', '#']).next().unwrap_or_default().to_owned()
}
