//! Finds and creates the buckets `messages` and `boxes`.

use crate::Mail;
use crate::format::card::Card;
use crate::format::signed::Signed;
use crate::identity::CARD;
use crate::store::Store;
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, BucketRole};
use wizefs_storage::repositories::unwatched;

const MESSAGES: &str = "messages";

impl Mail {
    /// The bucket with this role, if there is one.
    pub(super) fn store_of(&self, role: BucketRole) -> Option<Store<'_>> {
        self.catalog.bucket_for(role).map(|bucket| Store { mail: self, bucket })
    }

    /// The bucket of messages, if there is one. A bucket that was restored without its role gets it back.
    pub(super) fn message_store(&self) -> Result<Option<Store<'_>>> {
        if self.store_of(BucketRole::Messages).is_none() && self.root.sealing_key().exists() {
            let _one_at_a_time = self.creating.lock();
            for name in
                self.catalog.bucket_names().iter().filter(|name| name.as_str().split('-').next() == Some(MESSAGES))
            {
                if self.store_of(BucketRole::Messages).is_none() {
                    self.adopt_for_messages(name)?;
                }
            }
        }
        Ok(self.store_of(BucketRole::Messages))
    }

    /// The bucket with this role, which is created on first use. A name that is taken gets a number.
    pub(super) fn made_store(&self, role: BucketRole) -> Result<Store<'_>> {
        let _one_at_a_time = self.creating.lock();
        let wanted = if role == BucketRole::Messages { MESSAGES } else { "boxes" };
        let mut number = 1;
        loop {
            if let Some(store) = self.store_of(role) {
                return Ok(store);
            }
            let name = BucketName::new(&if number == 1 { wanted.to_owned() } else { format!("{wanted}-{number}") })?;
            self.offer_role(name, role)?;
            number += 1;
        }
    }

    /// Give the bucket of this name a role, unless it is used for something else.
    fn offer_role(&self, name: BucketName, role: BucketRole) -> Result<()> {
        let is_private = role == BucketRole::Messages;
        if self.catalog.home_elsewhere(&name)?.is_some() {
            return Ok(());
        }
        if !self.buckets.bucket_state(&name).0 {
            let request = api::Create { role: Some(role), copies: is_private.then_some(1), ..api::Create::new(name) };
            return self.lifecycle.create(&request, &mut |_| ControlFlow::Continue(())).map(drop);
        }
        if is_private { self.adopt_for_messages(&name) } else { Ok(()) }
    }

    fn adopt_for_messages(&self, name: &BucketName) -> Result<()> {
        if self.is_meant_for_messages(name)? {
            // A sender is told that a file is removed, so no version of it may stay.
            let least = api::VersionsRequest { mode: Some(self.repositories.least_mode()), ..Default::default() };
            self.retention.configure(name, &least, &unwatched)?;
            self.catalog.update_conf(name, |conf| {
                conf.role = Some(BucketRole::Messages);
                Ok(())
            })?;
        }
        Ok(())
    }

    /// Whether the user has prepared a bucket: it is encrypted and empty, or it has the card of this root.
    fn is_meant_for_messages(&self, name: &BucketName) -> Result<bool> {
        let status = self.buckets.bucket_status(name)?;
        if status.home.is_some() {
            return Ok(false);
        }
        if status.importing.is_some() {
            return Err(Error::new(Kind::BucketImporting, format!("{name} is not completely imported yet")));
        }
        if status.files == 0 {
            return Ok(status.locked.is_some());
        }
        let text = match (Store { mail: self, bucket: name.clone() }).read(CARD) {
            Err(error) if error.kind == Kind::Passphrase => return Err(error),
            text => text.ok().flatten().unwrap_or_default(),
        };
        Ok(Signed::<Card>::parse(&text).is_ok_and(|card| card.address == self.chain.wallet().0))
    }
}
