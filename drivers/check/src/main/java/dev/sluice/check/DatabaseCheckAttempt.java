package dev.sluice.check;

import dev.sluice.check.protocol.DatabaseConversation;
import dev.sluice.check.protocol.MysqlConversation;
import dev.sluice.check.protocol.PostgresConversation;
import dev.sluice.check.protocol.StartTlsConversation;
import dev.sluice.check.tls.TlsResumptionState;
import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/**
 * An attempt of {@code MYSQL_CHECK} or {@code POSTGRESQL_CHECK}. It logs in without TLS, and
 * repeats the login with TLS if the server refuses. A server that merely offers TLS therefore costs
 * no handshake, and its certificate cannot fail the check.
 *
 * <p>While the logins with TLS pass, later attempts begin with TLS, because servers log and count
 * each refusal.
 */
final class DatabaseCheckAttempt extends AbstractCheckAttempt {
  private final CheckResources resources;
  private final Checker.Greeting check;
  private final TlsResumptionState session;
  private @Nullable CheckAttempt current;
  private @Nullable String refusal;

  DatabaseCheckAttempt(
      CheckResources resources, Checker.Greeting check, TlsResumptionState session) {
    super(resources.loop());
    this.resources = resources;
    this.check = check;
    this.session = session;
  }

  @Override
  void begin() {
    logIn(session.isRequired());
  }

  private void logIn(boolean tls) {
    DatabaseConversation login = newLogin(tls);
    var conversation =
        new StartTlsConversation(
            login, rest -> HandshakeAttemptFactory.overTls(resources, check, session, rest));
    CheckAttempt next = HandshakeAttemptFactory.overTcp(resources, check, conversation);
    current = next;
    next.start(end -> guarded(() -> onEnded(end, tls, login)).run());
  }

  private DatabaseConversation newLogin(boolean tls) {
    if (check.application() == Checker.Application.MYSQL) {
      var mysql = new MysqlConversation(check.user());
      return tls ? mysql.preferringTls() : mysql;
    }
    var postgres = new PostgresConversation(check.user(), check.name());
    return tls ? postgres.preferringTls() : postgres;
  }

  private void onEnded(End end, boolean tls, DatabaseConversation login) {
    if (!(end instanceof End.Completed(CheckOutcome outcome))) {
      finish(end);
    } else if (!tls && login.mayNeedTls()) {
      refusal = outcome.evidence();
      logIn(true);
    } else {
      session.setRequired(tls && outcome.passed());
      boolean differs = refusal != null && !outcome.passed() && !refusal.equals(outcome.evidence());
      finish(
          differs
              ? new End.Completed(
                  outcome.withEvidence(refusal + "; with TLS: " + outcome.evidence()))
              : end);
    }
  }

  @Override
  public boolean isConnected() {
    return refusal != null || (current != null && current.isConnected());
  }

  @Override
  void release() {
    if (current != null) {
      current.cancel();
      current = null;
    }
  }
}
