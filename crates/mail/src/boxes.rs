//! Adds, lists and removes boxes: those that this root keeps for others, and those from which it fetches.

use crate::Mail;
use crate::box_client::BoxClient;
use crate::contacts::expect_name;
use crate::courier::Errand;
use crate::format::box_protocol::{BoxAddress, host_address, id_of};
use crate::format::keys::Keys;
use crate::format::{json_line, random};
use crate::host::{ABOUT, About};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, BucketRole};
use wizefs_web::{check_encrypted, web_url};

/// The usual size of a box, and the smallest one, in bytes.
const QUOTA: u64 = 1 << 30;
const LEAST_QUOTA: u64 = 64 << 10;
/// The fewest digits by which a box is named.
const SHORT_ID: usize = 8;

impl Mail {
    /// The boxes that this root keeps, and those that it uses.
    ///
    /// # Errors
    /// The bucket of boxes or the file of keys cannot be read.
    pub fn boxes(&self) -> Result<api::Boxes> {
        let mut boxes = api::Boxes { v: api::V, hosted: Vec::new(), used: Vec::new() };
        if let Some(store) = self.store_of(BucketRole::Boxes) {
            for id in store.box_ids()? {
                let Some(About { name, quota }) = store.about(&id)? else { continue };
                let kept = store.kept(&id, "")?;
                let (letters, bytes) = (kept.len() as u64, kept.iter().map(|kept| kept.size).sum());
                boxes.hosted.push(api::HostedBox { name, id, quota, letters, bytes });
            }
        }
        boxes.hosted.sort_by(|one, other| one.name.cmp(&other.name));
        for line in Keys::load(&self.root)?.unwrap_or_default().boxes {
            let (BoxAddress { host, id }, _) = BoxAddress::of_line(&line)?;
            boxes.used.push(api::UsedBox { at: host, id, problem: self.problem_of(&Errand::Fetch(line)) });
        }
        Ok(boxes)
    }

    /// The address at which others reach this node.
    pub(crate) fn public_address(&self, given: Option<&str>) -> Result<String> {
        let usage = |text: &str, hint: &str| Error::new(Kind::Usage, text).hint(hint);
        let example = "name it like this: --at https://example.org";
        match (given, self.live_config.listeners().sites) {
            (Some(given), _) => host_address(given).ok_or_else(|| usage("this is not the address of a host", example)),
            (None, Some(address)) if !address.ip().is_unspecified() => Ok(format!("http://{address}")),
            (None, Some(_)) => Err(usage("the node does not know the address at which others reach it", example)),
            (None, None) => Err(usage(
                "nobody can reach this machine, because no node runs with --site-listen",
                "wizefs stop, then wizefs node --site-listen ADDR:PORT",
            )),
        }
    }

    /// Keep a box for somebody. The reply has its secret, of which this root keeps only the hash.
    ///
    /// # Errors
    /// [`Kind::Usage`] for the name, the quota, or if the address is unknown; [`Kind::Refused`] if the name is taken.
    pub fn add_box(&self, name: &str, new: &api::NewBox) -> Result<api::BoxLine> {
        expect_name(name)?;
        let (host, quota) = (self.public_address(new.at.as_deref())?, new.quota.unwrap_or(QUOTA));
        if quota < LEAST_QUOTA {
            return Err(Error::new(Kind::Usage, "a box has at least 64 KiB").hint("name a unit: --quota 500M"));
        }
        let _turn = self.turn.lock();
        if self.boxes()?.hosted.iter().any(|hosted| hosted.name == name) {
            let error = Error::new(Kind::Refused, format!("{name} has a box here already"));
            return Err(error.hint(format!("if its line is lost, first: wizefs box remove {name}")));
        }
        let (secret, about) = (api::hex(&random()?), json_line(&About { name: name.to_owned(), quota })?);
        self.made_store(BucketRole::Boxes)?.write(&format!("{}/{ABOUT}", id_of(&secret)), &(about + "\n"))?;
        Ok(api::BoxLine { v: api::V, line: format!("{host}/#{secret}"), insecure: false })
    }

    /// Fetch from this box from now on, and put it on the card. Earlier boxes are still emptied.
    ///
    /// # Errors
    /// [`Kind::Usage`] for the line, or for plain HTTP; [`Kind::Unreachable`] or [`Kind::NotFound`] if the box does not answer.
    pub fn use_box(&self, request: &api::BoxLine) -> Result<api::Boxes> {
        // People paste the whole command that the host has sent them.
        let line = request.line.split_whitespace().last().unwrap_or_default();
        let (address, secret) = BoxAddress::of_line(line)?;
        if !request.insecure
            && let Some(host) = web_url(&address.host)
        {
            check_encrypted(&host)?;
        }
        BoxClient::new(address, self.runner.stopping())?.list(secret, "")?;
        self.changed_me(&|keys| {
            keys.boxes.retain(|known| !known.ends_with(secret));
            keys.boxes.push(line.to_owned());
        })?;
        self.boxes()
    }

    /// Remove a box that is kept here, with its letters, by its name; or stop using one, by the beginning of its id.
    ///
    /// # Errors
    /// [`Kind::NotFound`].
    pub fn remove_box(&self, name: &str) -> Result<api::Boxes> {
        let boxes = self.boxes()?;
        if let Some(hosted) = boxes.hosted.iter().find(|hosted| hosted.name == name) {
            let store = self.made_store(BucketRole::Boxes)?;
            store.remove(&format!("{}/{ABOUT}", hosted.id))?;
            store.remove(&hosted.id)?;
            store.commit()?;
        } else if let Some(used) = boxes.used.iter().find(|used| name.len() >= SHORT_ID && used.id.starts_with(name)) {
            let is_other = |line: &String| BoxAddress::of_line(line).is_ok_and(|(address, _)| address.id != used.id);
            self.changed_me(&|keys| keys.boxes.retain(is_other))?;
        } else {
            return Err(
                Error::new(Kind::NotFound, format!("there is no box {name}")).hint("wizefs box list shows them")
            );
        }
        self.boxes()
    }
}
