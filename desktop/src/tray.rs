//! The icon in the tray, on desktops that have one.

use crate::Message;
use crate::texts::texts;
use ksni::blocking::TrayMethods;
use ksni::menu::StandardItem;
use tao::event_loop::EventLoopProxy;

#[derive(Clone)]
struct Icon(EventLoopProxy<Message>);

impl Icon {
    fn send(&self, message: Message) {
        // This fails only while the program ends.
        self.0.send_event(message).ok();
    }
}

impl ksni::Tray for Icon {
    fn id(&self) -> String {
        "wizefs".to_owned()
    }

    fn title(&self) -> String {
        self.id()
    }

    fn icon_name(&self) -> String {
        self.id()
    }

    fn activate(&mut self, _x: i32, _y: i32) {
        self.send(Message::Open);
    }

    fn menu(&self) -> Vec<ksni::MenuItem<Self>> {
        let item = |label: &str, activate: fn(&mut Icon)| {
            StandardItem { label: label.to_owned(), activate: Box::new(activate), ..Default::default() }.into()
        };
        vec![item(texts().open, |icon| icon.send(Message::Open)), item(texts().quit, |icon| icon.send(Message::Quit))]
    }

    fn watcher_online(&self) {
        self.send(Message::Tray(true));
    }

    fn watcher_offline(&self, _: ksni::OfflineReason) -> bool {
        self.send(Message::Tray(false));
        true
    }
}

/// Show the icon whenever there is a tray. At login, the tray may start later than this program.
pub(crate) fn show(main: EventLoopProxy<Message>) {
    let icon = Icon(main);
    icon.send(Message::Tray(true));
    if icon.clone().assume_sni_available(true).spawn().is_err() {
        icon.send(Message::Tray(false));
    }
}
