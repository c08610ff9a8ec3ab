//! The command line reaches a node whose HTTPS certificate comes from a private CA.

use std::fs;

use marquee_launcher::Process;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use tokio::process::Command;

use crate::process::{binary_path, create_temp_dir, decode_utf8, marquee, poll_until, reserve_address, run};

#[tokio::test]
async fn a_join_token_is_issued_behind_a_private_ca() {
    let folder = create_temp_dir();
    let write = |name: &str, text: &str| {
        let path = folder.path().join(name);
        fs::write(&path, text).unwrap();
        path.to_str().unwrap().to_owned()
    };
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    authority.distinguished_name.push(DnType::CommonName, "Private CA");
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let cert = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap().signed_by(&key, &authority).unwrap();
    let ca = write("ca.pem", &authority.pem());
    let cert = write("cert.pem", &cert.pem());
    let key = write("key.pem", &key.serialize_pem());

    let port = reserve_address().port();
    let quic = format!("127.0.0.1:{port}");
    let data = folder.path().join("data");
    let settings = format!(
        "storage.data_dir = {data:?}\nnetwork.listen = '{quic}'\nhttp.listen = '127.0.0.1:{port}'\n\
         http.tls = {{ cert = {cert:?}, key = {key:?} }}\n"
    );
    let config = write("node.toml", &settings);
    let config_with_ca = write("with-ca.toml", &format!("{settings}node.extra_ca_file = {ca:?}\n"));
    let created = run(&["cluster", "init", "--config", &config, "--name", "test"]).await;
    assert!(created.status.success(), "{created:?}");
    let log = folder.path().join("node.log");
    let _node = Process::serve("the node", &mut marquee(), config.as_ref(), Some(&log)).unwrap();

    let token = |host: &str, config: &str| {
        let mut command = Command::new(binary_path());
        let url = format!("https://{host}:{port}");
        command.args(["cluster", "token", "--node", &url, "--config", config]).env_clear();
        command
    };
    poll_until("a join token", async || {
        let output = token("127.0.0.1", &config).args(["--ca-file", &ca]).output().await.unwrap();
        output.status.success().then_some(())
    })
    .await;
    for output in [
        token("127.0.0.1", &config_with_ca).output().await.unwrap(),
        token("127.0.0.1", &config).env("SSL_CERT_FILE", &ca).output().await.unwrap(),
    ] {
        assert!(output.status.success(), "{output:?}");
    }
    for (output, expected) in [
        (token("127.0.0.1", &config).output().await.unwrap(), "specify its CA with --ca-file"),
        (token("localhost", &config_with_ca).output().await.unwrap(), "not valid for name"),
        (token("127.0.0.1", &config).args(["--ca-file", &key]).output().await.unwrap(), "key.pem"),
    ] {
        assert!(!output.status.success() && decode_utf8(&output.stderr).contains(expected), "{output:?}");
    }
}
