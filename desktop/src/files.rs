//! Gives the page the files and folders that a person drops or chooses.
//!
//! WebKitGTK gives a page no dropped files, and its dialog cannot choose a folder. So after a drop, `files.js` asks for files as a
//! button would, and this module answers with the dropped paths instead of a dialog.

use gtk::prelude::*;
use std::cell::RefCell;
use std::path::PathBuf;
use std::rc::Rc;
use webkit2gtk::{FileChooserRequest, FileChooserRequestExt, WebView, WebViewExt};

pub(crate) const SCRIPT: &str = include_str!("files.js");

pub(crate) fn connect(page: &WebView) {
    let (dragged, dropped) = (Rc::<RefCell<Vec<PathBuf>>>::default(), Rc::<RefCell<Vec<PathBuf>>>::default());
    let noted = Rc::clone(&dragged);
    page.connect_drag_data_received(move |_, _, _, _, data, _, _| {
        if data.target().name() == "text/uri-list" {
            noted.replace(data.uris().iter().filter_map(|uri| gtk::gio::File::for_uri(uri).path()).collect());
        }
    });
    let noted = Rc::clone(&dropped);
    page.connect_drag_drop(move |page, drag, x, y, time| {
        let paths = dragged.take();
        let has_files = !paths.is_empty() && drag.list_targets().iter().any(|target| target.name() == "text/uri-list");
        // A drag that begins in the page could name any file.
        if !has_files || drag.drag_get_source_widget().is_some() {
            return false;
        }
        noted.replace(paths);
        let script = format!("wizefsDrop({x} / {0} * innerWidth, {y} / {0} * innerWidth)", page.allocated_width());
        page.evaluate_javascript(&script, None, None, gtk::gio::Cancellable::NONE, drop);
        drag.drag_finish(true, false, time);
        true
    });
    page.connect_run_file_chooser(move |page, request| {
        match dropped.take() {
            paths if !paths.is_empty() => answer(request, &paths),
            _ if request.mime_types() == ["inode/directory"] => choose_folder(page, request),
            _ => return false,
        }
        true
    });
}

fn choose_folder(page: &WebView, request: &FileChooserRequest) {
    let window = page.toplevel().and_downcast::<gtk::Window>();
    let dialog = gtk::FileChooserNative::new(None, window.as_ref(), gtk::FileChooserAction::SelectFolder, None, None);
    if dialog.run() == gtk::ResponseType::Accept { answer(request, &dialog.filenames()) } else { request.cancel() }
}

fn answer(request: &FileChooserRequest, paths: &[PathBuf]) {
    // WebKit decodes these paths as if they were addresses.
    let paths: Vec<_> = paths.iter().map(|path| path.to_string_lossy().replace('%', "%25")).collect();
    request.select_files(&paths.iter().map(String::as_str).collect::<Vec<_>>());
}
