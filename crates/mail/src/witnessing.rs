//! Makes this node the witness of a log, which may be that of a contact.

use crate::Mail;

use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_audit::witnesses::logs::{FORMAT, Log, PATH, id_of};
use wizefs_audit::witnesses::usage;
use wizefs_ledger::Vkey;

impl Mail {
    /// The name and the key of the log that the user means.
    fn log_of(&self, who: &str) -> Result<(String, Vkey)> {
        let (name, key) = match self.witnesses.logs().unwrap_or_default().into_iter().find(|log| log.name == who) {
            _ if who.contains('+') => (None, who.to_owned()),
            Some(known) => (Some(who), known.log),
            None => (Some(who), self.log_of_contact(who)?),
        };
        let key = Vkey::parse(&key).ok_or_else(|| usage("this is not the verifier key of a log"))?;
        if key.name == self.witnesses.origin() {
            return Err(usage("this is your own log, and only somebody else can be its witness"));
        }
        Ok((name.unwrap_or(&key.name).to_owned(), key))
    }

    /// Begin or end to cosign a log.
    pub fn witness_for(&self, request: &api::WitnessFor) -> Result<api::WitnessedLog> {
        let (name, key) = self.log_of(request.who.trim())?;
        let id = id_of(&key.name);
        let _cosigning = self.witnesses.cosigning.lock();
        let known = if request.again { None } else { self.witnesses.log(&id)? };
        let address = || Ok::<_, Error>(format!("{}{PATH}", self.public_address(request.at.as_deref())?));
        let log = match known {
            Some(log) if log.log != key.to_string() => {
                let error = Error::new(Kind::Refused, format!("the log of {name} had another key before"));
                return Err(error.hint("if its owner confirms the new key, add --again"));
            }
            Some(log) if request.at.is_none() => Log { is_ended: request.end, ..log },
            Some(log) => Log { is_ended: request.end, url: address()?, ..log },
            None if request.end => {
                return Err(Error::new(Kind::NotFound, format!("this node is not a witness for {name}")));
            }
            None => {
                let earlier = self.witnesses.log(&id).ok().flatten().filter(|_| request.at.is_none());
                let url = earlier.map_or_else(address, |log| Ok(log.url))?;
                let cosigner = url.split_once("://").map_or(&*url, |(_, rest)| rest).to_owned();
                let (log, beginning) = (key.to_string(), api::now_us());
                Log { version: FORMAT, name, log, url, cosigner, beginning, is_ended: false, checkpoint: None }
            }
        };
        self.witnesses.make_folder_and_key()?;
        if request.again {
            self.witnesses.put_conflict_aside(&id)?;
        }
        self.witnesses.save_log(&id, &log)?;
        self.witnesses.describe(&id, log)
    }
}
