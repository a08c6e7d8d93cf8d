//! The texts outside the page, in English and German.

pub(crate) struct Texts {
    pub(crate) open: &'static str,
    pub(crate) quit: &'static str,
    pub(crate) cannot_open: &'static str,
    pub(crate) needs_browser: &'static str,
    pub(crate) no_browser: &'static str,
    pub(crate) saved: &'static str,
    pub(crate) not_saved: &'static str,
    pub(crate) matches: &'static str,
    pub(crate) differs: &'static str,
    pub(crate) recorded: &'static str,
    pub(crate) not_recorded: &'static str,
    pub(crate) needs_attention: &'static str,
    pub(crate) is_calling: &'static str,
    pub(crate) answer: &'static str,
}

const ENGLISH: Texts = Texts {
    open: "Open wizefs",
    quit: "Quit (recording continues)",
    cannot_open: "wizefs cannot be opened",
    needs_browser: "This node uses TLS. Open it in your browser: wizefs ui",
    no_browser: "No browser opens this address",
    saved: "Saved",
    not_saved: "The file could not be saved",
    matches: "Everything matches",
    differs: "Some files are not what was recorded",
    recorded: "Everything is recorded",
    not_recorded: "Recording has stopped",
    needs_attention: "wizefs needs attention",
    is_calling: "is calling",
    answer: "Open wizefs to answer",
};

const GERMAN: Texts = Texts {
    open: "wizefs öffnen",
    quit: "Beenden (die Aufzeichnung läuft weiter)",
    cannot_open: "wizefs lässt sich nicht öffnen",
    needs_browser: "Dieses wizefs benutzt TLS. Öffnen Sie es im Browser: wizefs ui",
    no_browser: "Kein Browser öffnet diese Adresse",
    saved: "Gespeichert",
    not_saved: "Die Datei konnte nicht gespeichert werden",
    matches: "Alles stimmt überein",
    differs: "Manche Dateien sind nicht das, was aufgezeichnet wurde",
    recorded: "Alles ist aufgezeichnet",
    not_recorded: "Das Aufzeichnen ist stehen geblieben",
    needs_attention: "wizefs braucht Ihre Hilfe",
    is_calling: "ruft an",
    answer: "Öffnen Sie wizefs, um anzunehmen",
};

/// The texts in the language of the desktop.
pub(crate) fn texts() -> &'static Texts {
    let is_german = gtk::glib::language_names().first().is_some_and(|name| name.starts_with("de"));
    if is_german { &GERMAN } else { &ENGLISH }
}
