//! Several files as one zip archive, which is made while it is read.

use super::sealing::Ready;
use std::io::{self, Read};
use wizefs_api::PackageFile;
use wizefs_evidence::package::sink::Archive;
use wizefs_evidence::package::sink::Sink;

/// A file of the archive, and its content.
pub(crate) type Member<'a> = (PackageFile, Box<dyn Read + 'a>);

pub(crate) struct Zipped<'a> {
    /// `None` when it is complete.
    archive: Option<Archive<'static, Ready>>,
    ready: Ready,
    left: std::vec::IntoIter<Member<'a>>,
    content: Box<dyn Read + 'a>,
}

impl<'a> Zipped<'a> {
    pub(crate) fn new(members: Vec<Member<'a>>) -> Zipped<'a> {
        let ready = Ready::default();
        Zipped {
            archive: Some(Archive::plain(ready.clone())),
            ready,
            left: members.into_iter(),
            content: Box::new(io::empty()),
        }
    }
}

impl Read for Zipped<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while !out.is_empty() && self.ready.0.borrow().is_empty() {
            let Some(archive) = &mut self.archive else { break };
            let count = self.content.read(out)?;
            if count > 0 {
                archive.write(&out[..count])?;
            } else if let Some((file, content)) = self.left.next() {
                self.content = content;
                archive.begin(&file)?;
            } else {
                archive.finish()?;
                self.archive = None;
            }
        }
        self.ready.0.borrow_mut().read(out)
    }
}
