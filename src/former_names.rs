//! Paths and methods that released programs use, and that have moved since. `tests/released_api.rs` names all of them.

pub use crate::api::url;
pub use crate::cli::fstab;
pub use crate::config::autostart as login;
pub use crate::features::sites::redirects;
pub use crate::proof_check::slice;
pub use crate::root::socket;
pub use crate::server::{background, supervisor, tls};
pub use crate::terminal::{interrupt, stdin};

use crate::api::{self, Doctor, Places, Samples, SiteChange, TokenAction, TokenRequest};
use crate::error::Result;
use crate::features::mail::Mail;
use crate::features::sites::Sites;
use crate::features::tokens::Tokens;
use crate::features::ui::Ui;
use crate::features::values::Values;
use crate::name::BucketName;
use crate::node::Node;
use crate::node::cluster::Cluster;
use crate::node::copies::Copies;
use std::io::Read;
use std::sync::Arc;
use wizefs_ledger::TokenId;

/// The first name of [`crate::proof_check`].
pub mod offline {
    use crate::api::Verified;
    use crate::error::Result;
    use crate::proof_check;
    pub use crate::proof_check::{check_consistency, check_state};
    use std::path::Path;
    use wizefs_ledger::Policy;

    /// As [`proof_check::Claim`], for a file that was not encrypted.
    #[doc(hidden)]
    pub struct Claim<'a> {
        pub file: &'a Path,
        pub proof: &'a str,
        pub state: Option<&'a str>,
        pub slice: Option<(&'a [u8], u64, u64)>,
        pub policy: &'a Policy,
    }

    /// As [`proof_check::check`].
    pub fn check(claim: &Claim<'_>) -> Result<Verified> {
        let Claim { file, proof, state, slice, policy } = *claim;
        proof_check::check(&proof_check::Claim { file, proof, state, slice, opening: None, policy })
    }
}

#[doc(hidden)]
#[deprecated(note = "kept for released programs; inside wizefs, call the part that it forwards to")]
impl Node {
    pub fn boxes(&self) -> Result<api::Boxes> {
        Mail::of(self).boxes()
    }

    pub fn add_box(&self, name: &str, new: &api::NewBox) -> Result<api::BoxLine> {
        Mail::of(self).add_box(name, new)
    }

    pub fn use_box(&self, line: &str) -> Result<api::Boxes> {
        Mail::of(self).use_box(line)
    }

    pub fn remove_box(&self, name: &str) -> Result<api::Boxes> {
        Mail::of(self).remove_box(name)
    }

    pub fn contacts(&self) -> Result<api::Contacts> {
        Mail::of(self).contacts().map(|reply| reply.list)
    }

    pub fn add_contact(&self, name: &str, given: &str) -> Result<api::ContactChanged> {
        Mail::of(self).add_contact(name, given)
    }

    pub fn remove_contact(&self, name: &str) -> Result<api::ContactChanged> {
        Mail::of(self).remove_contact(name)
    }

    pub fn messages(&self, who: &str, after: Option<&str>, most: usize) -> Result<api::Messages> {
        let api::Conversation { v, messages, problems, .. } = Mail::of(self).messages(who, after, most)?;
        Ok(api::Messages { v, messages: messages.into_iter().map(|shown| shown.message).collect(), problems })
    }

    pub fn shares(&self) -> Result<api::Messages> {
        Mail::of(self).shares()
    }

    pub fn exchange_mail(&self) -> Result<api::Messages> {
        Mail::of(self).exchange_mail()
    }

    pub fn card(&self, name: Option<&str>) -> Result<api::OwnCard> {
        Mail::of(self).card(name)
    }

    pub fn open_letter(&self, sealed: &mut dyn Read) -> Result<api::Messages> {
        Mail::of(self).open_letter(sealed)
    }

    pub fn send_message(&self, who: &str, new: &api::NewMessage) -> Result<api::Messages> {
        Mail::of(self).send_message(who, new)
    }

    pub fn end_share(&self, who: &str, id: &str) -> Result<api::Messages> {
        Mail::of(self).end_share(who, id)
    }

    pub fn sites(&self) -> api::Sites {
        Sites::of(self).sites()
    }

    pub fn change_site(&self, name: &BucketName, change: &SiteChange) -> Result<api::SiteChanged> {
        Sites::of(self).change_site(name, change)
    }

    pub fn end_site(&self, name: &BucketName) -> Result<api::SiteChanged> {
        Sites::of(self).end_site(name)
    }

    pub fn mint(&self, request: &api::MintRequest) -> Result<api::TokenChanged> {
        Tokens::of(self).mint(request)
    }

    pub fn change_token(&self, id: &TokenId, action: TokenAction, request: &TokenRequest) -> Result<api::TokenChanged> {
        Tokens::of(self).change_token(id, action, request)
    }

    pub fn prepare_token(&self, id: &TokenId, wanted: &api::PrepareToken) -> Result<api::PreparedToken> {
        Tokens::of(self).prepare_token(id, wanted)
    }

    pub fn token(&self, id: &TokenId) -> Result<api::Token> {
        Tokens::of(self).token(id)
    }

    pub fn public_token(&self, id: &TokenId) -> Result<api::Token> {
        Tokens::of(self).public_token(id)
    }

    pub fn tokens(&self, owner: Option<&str>, after: Option<TokenId>, n: Option<usize>) -> Result<api::Tokens> {
        Tokens::of(self).tokens(owner, after, n)
    }

    pub fn token_events(&self, id: &TokenId) -> Result<api::TokenEvents> {
        Tokens::of(self).token_events(id)
    }

    pub fn prove_token(&self, id: &TokenId) -> Result<String> {
        Tokens::of(self).prove_token(id)
    }

    pub fn value(&self, key: &[u8], newest: bool) -> Result<Option<Vec<u8>>> {
        Values::of(self).value(key, newest)
    }

    pub async fn set_values(self: &Arc<Node>, pairs: &[(&[u8], Option<&[u8]>)]) -> Result<()> {
        Values::of(self).set_values(pairs).await
    }

    pub fn doctor(&self, fix: bool) -> Result<Doctor> {
        Ui::of(self).doctor(fix)
    }

    pub fn places(&self, path: &str) -> Result<Places> {
        Ui::of(self).places(path)
    }

    pub async fn join(self: &Arc<Node>, request: &api::JoinRequest) -> Result<api::JoinBegun> {
        Ui::of(self).join(request).await
    }

    pub fn take_sample(&self) -> Result<bool> {
        Ui::of(self).take_sample()
    }

    pub fn samples(&self) -> Samples {
        Ui::of(self).samples()
    }

    pub fn is_master(&self) -> bool {
        Cluster::of(self).is_master()
    }

    pub fn policy(&self) -> Result<String> {
        Cluster::of(self).policy()
    }

    pub async fn invite(self: &Arc<Node>, request: &api::InviteRequest) -> Result<api::Invited> {
        Cluster::of(self).invite(request, crate::peer::Guest::Node).await
    }

    pub fn remove_node(&self, name: &str) -> Result<api::LeftNode> {
        Cluster::of(self).remove_node(name, false).map(|warned| warned.reply)
    }

    pub fn nodes(&self) -> api::NodeList {
        Cluster::of(self).nodes()
    }

    pub async fn recover(self: &Arc<Node>) -> Result<api::Recovered> {
        Cluster::of(self).recover(false).await.map(|warned| warned.reply)
    }

    pub fn hand(&self, name: &BucketName, node: &str, force: bool) -> Result<api::Handed> {
        Copies::of(self).hand(name, node, force, Default::default()).map(|reply| reply.handed)
    }

    pub fn copies(&self, name: &BucketName) -> Result<api::Copies> {
        Copies::of(self).copies(name).map(|reply| reply.copies)
    }

    pub fn set_copies(&self, name: &BucketName, copies: u8) -> Result<api::Copies> {
        Copies::of(self).set_copies(name, copies).map(|reply| reply.copies)
    }

    pub fn expect_copies(&self, name: Option<&BucketName>, copies: u8) -> Result<()> {
        Copies::of(self).expect_copies(name, copies).map(drop)
    }

    pub fn copy_list(&self) -> Result<api::CopyList> {
        Copies::of(self).copy_list()
    }
}
