//! Nodes that start without a network route, each in its own network namespace.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use marquee_launcher::Process;
use serde_json::Value;

use crate::process::{binary_path, create_temp_dir, decode_utf8, poll_until};

/// A network namespace, which starts with only a loopback interface, and its node's files.
struct Machine {
    namespace: Process,
    folder: PathBuf,
}

impl Machine {
    fn create(parent: &Path, name: &str) -> Self {
        let mut command = Command::new("unshare");
        command.args(["--net", "sh", "-c", "ip link set lo up && echo ready && exec cat"]);
        let mut namespace = Process::spawn(name, &mut command, None).unwrap();
        assert_eq!(namespace.read_line().unwrap().trim(), "ready");
        let folder = parent.join(name);
        fs::create_dir(&folder).unwrap();
        Self { namespace, folder }
    }

    fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new("nsenter");
        command.args(["--net", "--target", &self.namespace.pid().to_string()]).arg(program);
        command.current_dir(&self.folder);
        command
    }

    fn ip(&self, arguments: &str) {
        assert!(self.command("ip").args(arguments.split(' ')).status().unwrap().success(), "ip {arguments}");
    }

    fn try_marquee(&self, arguments: &str) -> Output {
        self.command(binary_path())
            .args(arguments.split(' '))
            .args(["--config", "node.toml"])
            .output()
            .unwrap()
    }

    fn marquee(&self, arguments: &str) -> String {
        let output = self.try_marquee(arguments);
        assert!(output.status.success(), "{output:?}");
        decode_utf8(&output.stdout)
    }

    async fn serve(&self, log_name: &str) -> Process {
        let log = self.folder.join(log_name);
        let mut command = self.command(binary_path());
        let mut node = Process::serve("the node", &mut command, Path::new("node.toml"), Some(&log)).unwrap();
        poll_until("the node to start", async || {
            node.check_running().unwrap();
            fs::read_to_string(&log).unwrap().split([' ', '"']).any(|word| word == "ready").then_some(())
        })
        .await;
        node
    }

    async fn wait_for_status(&self, exit_code: i32, text: &str) {
        poll_until(text, async || {
            let output = self.try_marquee("cluster status");
            (output.status.code() == Some(exit_code) && decode_utf8(&output.stdout).contains(text))
                .then_some(())
        })
        .await;
    }

    async fn wait_for_live_node(&self, address: &str) {
        poll_until(address, async || {
            let status: Value =
                serde_json::from_slice(&self.try_marquee("cluster status --json").stdout).ok()?;
            let is_live = |node: &Value| node["quic"] == address && node["liveness"] == "alive";
            status["nodes"].as_array()?.iter().any(is_live).then_some(())
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "needs root and network namespaces"]
async fn nodes_start_without_a_route_and_reconnect_from_another_ip_address() {
    let folder = create_temp_dir();
    let server = Machine::create(folder.path(), "server");
    let office = Machine::create(folder.path(), "office");
    let settings =
        "http.listen = '127.0.0.1:8100'\nnetwork.listen = '0.0.0.0:7400'\nstorage.data_dir = 'data'\n";
    fs::write(server.folder.join("node.toml"), settings).unwrap();
    server.marquee("cluster init --name test");
    let _server_node = server.serve("node.log").await;
    let refused = server.try_marquee("cluster token");
    assert!(decode_utf8(&refused.stderr).contains("set network.advertise"), "{refused:?}");

    server.ip(&format!("link add eth0 up type veth peer name eth0 netns {}", office.namespace.pid()));
    server.ip("address add 192.0.2.10/24 dev eth0");
    office.ip("link set eth0 up");
    office.ip("address add 192.0.2.20/24 dev eth0");
    server.wait_for_live_node("192.0.2.10:7400").await;
    let token = server.marquee("cluster token --box-office");
    office.marquee(&format!(
        "join 192.0.2.10:7400 --token {} --name office --region eu --data-dir data --listen 127.0.0.1:8100 \
         --public-url http://127.0.0.1:8100",
        token.split_whitespace().next().unwrap()
    ));
    let office_node = office.serve("online.log").await;
    server.wait_for_live_node("192.0.2.20:7400").await;

    office.ip("address flush dev eth0");
    office_node.kill();
    let _office_node = office.serve("offline.log").await;
    office.wait_for_status(1, "This box office is offline").await;
    office.ip("address add 192.0.2.21/24 dev eth0");
    server.wait_for_live_node("192.0.2.21:7400").await;
    office.wait_for_status(0, "This box office is connected").await;

    // The IP address can also change while the node is connected.
    office.ip("address flush dev eth0");
    office.ip("address add 192.0.2.22/24 dev eth0");
    server.wait_for_live_node("192.0.2.22:7400").await;
}
