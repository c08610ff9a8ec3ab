//! Scenario tests for two-factor authentication and changed roles.

use super::*;
use crate::accounts::Claims;
use crate::accounts::second_factor::{OneTimeCode, SecondFactorAction, TotpSecret, recovery_codes};

const SECRET: TotpSecret = TotpSecret([7; 20]);

impl Fixture {
    /// Advances to the next time step and returns its code.
    fn next_code(&mut self) -> OneTimeCode {
        self.now_ms += 30_000;
        OneTimeCode::parse(&SECRET.code_at(self.now_ms)).unwrap()
    }

    fn act(&mut self, account: AccountId, action: SecondFactorAction) -> Result<Outcome, Refusal> {
        self.apply_command(Command::SecondFactor { account, action })
    }

    /// Enrolls in session 1, and returns a recovery code.
    fn enroll(&mut self, account: AccountId) -> OneTimeCode {
        let (codes, recovery) = recovery_codes(&[1; 32]);
        let code = self.next_code();
        let keep = SessionId(1);
        let enable = SecondFactorAction::Enable { credential: 1, secret: SECRET, code, recovery, keep };
        assert!(matches!(self.act(account, enable.clone()), Ok(Outcome::Updated { .. })));
        assert_eq!(self.act(account, enable), Err(Refusal::SecondFactorEnabled));
        OneTimeCode::parse(&codes[0]).unwrap()
    }

    fn token_roles(&self, grant: &SessionGrant) -> Option<Roles> {
        let SessionGrant { account, session, roles, access_until_ms: expires_ms, .. } = *grant;
        self.revocations.current_roles(&Claims { account, session, roles, expires_ms })
    }
}

#[test]
fn enrollment_and_granted_roles_apply_to_existing_tokens() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    let own = bench.open_session(ann, 1, 1).unwrap();
    let other = bench.open_session(ann, 2, 1).unwrap();
    let roles = Roles::default().with(Role::Organizer);
    bench.apply_command(Command::SetRoles { account: ann, version: None, roles }).unwrap();
    assert_eq!(bench.token_roles(&other), Some(roles));
    bench.enroll(ann);
    assert_eq!(
        (bench.token_roles(&own), bench.token_roles(&other)),
        (Some(roles.with_second_factor()), None)
    );
    assert_eq!(bench.account(ann).unwrap().roles, roles, "the mark is not stored");
    assert!(expect_session(bench.refresh_session(ann, 1, 1, 2).unwrap()).unwrap().has_second_factor);

    let disable = SecondFactorAction::Disable { credential: 1, code: bench.next_code(), keep: SessionId(1) };
    assert!(matches!(bench.act(ann, disable), Ok(Outcome::Updated { .. })));
    assert_eq!(bench.token_roles(&own), Some(roles));
}

#[test]
fn second_factor_survives_a_new_password_and_a_rehash() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    bench.enroll(ann);
    let reset = UpdateAccount { password: Some(password_hash()), ..empty_update(ann) };
    bench.apply_command(Command::Update(reset)).unwrap();
    let open = |code| {
        let rehash = Some(password_hash());
        Command::OpenSession(OpenSession { credential: 2, rehash, code, ..open_session_args(ann, 3, 1) })
    };
    assert_eq!(bench.apply_command(open(None)), Err(Refusal::CodeRequired));
    let code = Some(bench.next_code());
    assert!(expect_session(bench.apply_command(open(code)).unwrap()).unwrap().has_second_factor);
    assert_eq!(bench.apply_command(open(code)), Ok(Outcome::CodeWrong));

    bench.act(ann, SecondFactorAction::Reset).unwrap();
    assert!(bench.is_revoked(3));
    assert!(!expect_session(bench.apply_command(open(None)).unwrap()).unwrap().has_second_factor);
}

#[test]
fn wrong_codes_are_counted_and_replaced_recovery_codes_stop_working() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    let old = bench.enroll(ann);
    let code = bench.next_code();
    let recovery = recovery_codes(&[2; 32]).1;
    bench.act(ann, SecondFactorAction::ReplaceRecoveryCodes { code, recovery }).unwrap();
    for _guess in 0..5 {
        assert_eq!(bench.act(ann, SecondFactorAction::Confirm(old)), Ok(Outcome::CodeWrong));
    }
    let confirm = SecondFactorAction::Confirm(bench.next_code());
    assert_eq!(bench.act(ann, confirm), Err(Refusal::TooManyWrongCodes { wait_ms: 30_000 }));
    let confirm = SecondFactorAction::Confirm(bench.next_code());
    assert_eq!(bench.act(ann, confirm), Ok(Outcome::Noted));
}
