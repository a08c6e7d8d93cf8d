//! Random texts for secrets and temporary names.

/// 128 random bits in hex.
pub(crate) fn text() -> std::io::Result<String> {
    let mut random = [0; 16];
    rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
    Ok(crate::api::hex(&random))
}
