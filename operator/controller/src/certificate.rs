//! Certificates for the pods of a database.

use orlop_contract::postgres::COMMON_NAME;
use orlop_plan::{Certificate, Password};
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa,
    KeyPair, KeyUsagePurpose, date_time_ymd,
};

/// Makes an authority, and with it one certificate for these hosts and for their clients.
///
/// Neither expires in practice. An expiry would stop a database whose operator is down, and protects
/// nothing: the authority signs no other certificate, and only the clients of this database trust it.
pub(crate) fn generate(hosts: Vec<String>) -> Result<Certificate, rcgen::Error> {
    let parameters = |hosts: Vec<String>, name: &str| {
        let mut parameters = CertificateParams::new(hosts)?;
        parameters.distinguished_name.push(DnType::CommonName, name);
        parameters.not_before = date_time_ymd(2000, 1, 1);
        parameters.not_after = date_time_ymd(2200, 1, 1);
        Ok::<_, rcgen::Error>(parameters)
    };
    let mut authority = parameters(Vec::new(), "Orlop database authority")?;
    authority.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    authority.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate()?)?;

    let mut own = parameters(hosts, COMMON_NAME)?;
    // MongoDB recognises the members of a replica set by this name.
    own.distinguished_name
        .push(DnType::OrganizationName, "Orlop");
    own.is_ca = IsCa::ExplicitNoCa;
    own.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    own.extended_key_usages = vec![
        ExtendedKeyUsagePurpose::ServerAuth,
        ExtendedKeyUsagePurpose::ClientAuth,
    ];
    // Python 3.13 refuses a certificate without it.
    own.use_authority_key_identifier_extension = true;
    let key = KeyPair::generate()?;
    Ok(Certificate {
        authority: authority.pem(),
        certificate: own.signed_by(&key, &authority)?.pem(),
        key: Password::new(key.serialize_pem()),
    })
}
