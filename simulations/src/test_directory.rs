//! The working directory of a test that runs real processes.

use std::path::Path;
use std::{fs, io, thread};

use tempfile::TempDir;

/// A temporary directory. If the test panics, its `*.log` files are copied to `tests/output/failed/TEST`.
#[derive(Debug)]
pub struct TestDirectory(TempDir);

impl TestDirectory {
    /// Creates an empty directory.
    pub fn create() -> io::Result<Self> {
        tempfile::Builder::new().prefix("marquee-e2e-").tempdir().map(Self)
    }

    /// Returns the directory's absolute path.
    #[must_use]
    pub fn path(&self) -> &Path {
        self.0.path()
    }
}

impl Drop for TestDirectory {
    #[allow(clippy::print_stderr, reason = "the test harness shows this with the failure")]
    fn drop(&mut self) {
        if !thread::panicking() {
            return;
        }
        let test = thread::current().name().unwrap_or("unnamed").replace("::", "-");
        let failed = Path::new(env!("CARGO_MANIFEST_DIR")).with_file_name("tests/output/failed");
        let kept = failed.join(test).join(self.path().file_name().unwrap_or_default());
        match fs::create_dir_all(&kept).and_then(|()| copy_logs(self.path(), &kept)) {
            Ok(()) => eprintln!("the logs of this test are in {}", kept.display()),
            Err(error) => eprintln!("failed to copy the logs to {}: {error}", kept.display()),
        }
    }
}

fn copy_logs(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)?.flatten() {
        let source = entry.path();
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_logs(&source, &target)?;
        } else if source.extension().is_some_and(|extension| extension == "log") {
            fs::create_dir_all(to)?;
            fs::copy(source, target)?;
        }
    }
    Ok(())
}
