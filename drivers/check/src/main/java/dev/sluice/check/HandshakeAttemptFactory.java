package dev.sluice.check;

import dev.sluice.check.conversation.CheckConversation;
import dev.sluice.check.conversation.TlsConversation;
import dev.sluice.check.protocol.BufferedConversation;
import dev.sluice.check.protocol.GrpcConversation;
import dev.sluice.check.protocol.LdapConversation;
import dev.sluice.check.protocol.MemcachedConversation;
import dev.sluice.check.protocol.RedisConversation;
import dev.sluice.check.protocol.SshConversation;
import dev.sluice.check.tls.SniName;
import dev.sluice.check.tls.TlsOptions;
import dev.sluice.check.tls.TlsResumptionState;
import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.loop.EventLoop;

/**
 * Creates the attempts of the checks that perform a short application handshake after connecting:
 * MySQL, PostgreSQL, Redis, LDAP, memcached, SSH and gRPC. It selects the {@link
 * CheckConversation}, and wraps it in TLS if that is configured. SSH attempts go through {@link
 * SshAttemptCoalescer}. {@link AttemptFactory} calls it on the check thread.
 */
final class HandshakeAttemptFactory {
  private HandshakeAttemptFactory() {}

  static CheckAttempt attempt(
      EventLoop loop,
      CheckResources resources,
      Checker.Greeting check,
      TlsResumptionState session) {
    if (check.application().negotiatesTls()) {
      return new DatabaseCheckAttempt(resources, check, session);
    }
    return check.application() == Checker.Application.SSH
        ? resources
            .shared()
            .attempt(loop, check.connection(), () -> newAttempt(resources, check, session))
        : newAttempt(resources, check, session);
  }

  private static CheckAttempt newAttempt(
      CheckResources resources, Checker.Greeting check, TlsResumptionState session) {
    CheckConversation plain = newConversation(check);
    return overTcp(
        resources, check, check.tls() ? overTls(resources, check, session, plain) : plain);
  }

  static CheckConversation overTls(
      CheckResources resources,
      Checker.Greeting check,
      TlsResumptionState session,
      CheckConversation inner) {
    var options =
        new TlsOptions(
            resources.tls().of(check.certificate(), false),
            SniName.ofHost(check.serverName()),
            // PostgreSQL logs an error for a connection that ends without a close_notify.
            check.application().negotiatesTls(),
            check.application() == Checker.Application.GRPC ? "h2" : "",
            session);
    return new TlsConversation(inner, options, resources.workers()::run);
  }

  static CheckAttempt overTcp(
      CheckResources resources, Checker.Greeting check, CheckConversation conversation) {
    long totalTimeoutNanos =
        Math.max(4 * check.connection().timeout().toNanos(), check.pace().delayLoop().toNanos());
    return new TcpCheckAttempt(
        resources.loop(), resources.scratch(), check.connection(), conversation, totalTimeoutNanos);
  }

  private static BufferedConversation newConversation(Checker.Greeting check) {
    return switch (check.application()) {
      case MYSQL, POSTGRESQL ->
          throw new IllegalArgumentException("a database has its own attempt");
      case REDIS -> new RedisConversation(check.user(), check.password());
      case LDAP -> new LdapConversation();
      case MEMCACHED -> new MemcachedConversation();
      case SSH -> new SshConversation();
      case GRPC ->
          new GrpcConversation(
              check.serverName() == null ? authority(check.connection()) : check.serverName(),
              check.tls(),
              check.name() == null ? "" : check.name());
    };
  }

  private static String authority(Checker.Connection to) {
    return Addresses.endpoint(to.address(), to.port());
  }
}
