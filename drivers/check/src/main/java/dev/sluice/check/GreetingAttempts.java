package dev.sluice.check;

import dev.sluice.check.conversation.Conversation;
import dev.sluice.check.conversation.TlsConversation;
import dev.sluice.check.protocol.BufferedConversation;
import dev.sluice.check.protocol.GrpcConversation;
import dev.sluice.check.protocol.LdapConversation;
import dev.sluice.check.protocol.MemcachedConversation;
import dev.sluice.check.protocol.MysqlConversation;
import dev.sluice.check.protocol.PostgresConversation;
import dev.sluice.check.protocol.RedisConversation;
import dev.sluice.check.protocol.SshConversation;
import dev.sluice.check.tls.TlsContexts;
import dev.sluice.check.tls.TlsName;
import dev.sluice.check.tls.TlsOptions;
import dev.sluice.check.tls.TlsSession;
import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.loop.EventLoop;

/**
 * Makes the tries of checks that speak a protocol after connecting, such as {@code MYSQL_CHECK}.
 */
final class GreetingAttempts {
  private GreetingAttempts() {}

  static Attempt attempt(
      EventLoop loop, CheckResources tools, Checker.Greeting check, TlsSession session) {
    return check.application() == Checker.Application.SSH
        ? tools.shared().attempt(loop, check.connection(), () -> one(loop, tools, check, session))
        : one(loop, tools, check, session);
  }

  private static Attempt one(
      EventLoop loop, CheckResources tools, Checker.Greeting check, TlsSession session) {
    Conversation talk = talk(check);
    if (check.tls()) {
      boolean grpc = check.application() == Checker.Application.GRPC;
      var options =
          new TlsOptions(
              TlsContexts.plain(),
              TlsName.ofHost(check.serverName()),
              false,
              grpc ? "h2" : "",
              session);
      talk = new TlsConversation(talk, options, tools.workers()::run);
    }
    long whole =
        Math.max(4 * check.connection().timeout().toNanos(), check.pace().delayLoop().toNanos());
    return new ConnectionAttempt(loop, tools.scratch(), check.connection(), talk, whole);
  }

  private static BufferedConversation talk(Checker.Greeting check) {
    return switch (check.application()) {
      case MYSQL -> new MysqlConversation(check.user());
      case POSTGRESQL -> new PostgresConversation(check.user(), check.name());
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
