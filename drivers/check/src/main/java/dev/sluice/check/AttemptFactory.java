package dev.sluice.check;

import dev.sluice.check.conversation.DnsExchange;
import dev.sluice.check.conversation.EchoExchange;
import dev.sluice.check.conversation.Exchange;
import dev.sluice.check.conversation.UdpExchange;
import dev.sluice.check.protocol.AgentConversation;
import dev.sluice.check.protocol.SmtpConversation;
import dev.sluice.check.tls.TlsSession;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.ConnectedDatagram;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** Makes the attempt of a checker: which protocol, over which socket. */
final class AttemptFactory {
  private AttemptFactory() {}

  /**
   * Makes the next try.
   *
   * @param history null unless it is a half-open check of a tracked program
   * @param url the index of the URL or mail host to ask
   * @param number identifies its echo request
   */
  static Attempt of(
      CheckResources tools,
      CheckDefinition definition,
      TlsSession session,
      ListenerAttempt.@Nullable History history,
      int url,
      int number) {
    EventLoop loop = tools.loop();
    return switch (definition.checker()) {
      case Checker.Tcp tcp -> {
        if (history != null) {
          yield new ListenerAttempt(tools, tcp, history);
        }
        yield tcp.virtual().isEmpty()
            ? new ConnectionAttempt(loop, tools.scratch(), tcp)
            : new ProgramAttempt(loop, tools.scratch(), tcp);
      }
      case Checker.Http http -> new WebAttempt(loop, tools, http, http.urls().get(url), session);
      case Checker.Greeting greeting -> GreetingAttempts.attempt(loop, tools, greeting, session);
      case Checker.Agent agent ->
          new ConnectionAttempt(
              loop,
              tools.scratch(),
              agent.connection(),
              new AgentConversation(agent.send()),
              4 * agent.connection().timeout().toNanos());
      case Checker.Misc misc -> script(loop, definition, misc);
      case Checker.Smtp smtp -> {
        Checker.Connection host = smtp.hosts().get(url);
        long whole = Math.max(4 * host.timeout().toNanos(), smtp.pace().delayLoop().toNanos());
        yield new ConnectionAttempt(
            loop, tools.scratch(), host, new SmtpConversation(smtp.heloName()), whole);
      }
      case Checker.Dns dns -> {
        var exchange = new DnsExchange(dns, ThreadLocalRandom.current().nextInt(1 << 16));
        yield udp(tools, dns.connection(), exchange);
      }
      case Checker.Udp udp -> udp(tools, udp.connection(), new UdpExchange(udp));
      case Checker.Ping ping -> {
        InetAddress to = ping.connection().address();
        yield new DatagramAttempt(
            loop,
            tools.scratch(),
            ping.connection(),
            options -> EchoSockets.open(to, options),
            new EchoExchange(to instanceof Inet6Address, number));
      }
      case Checker.FileValue file -> new FileAttempt(loop, file);
    };
  }

  private static Attempt script(EventLoop loop, CheckDefinition definition, Checker.Misc misc) {
    CheckDefinition.OfScript as = definition.script();
    ScriptUser user = as == null ? null : as.user();
    return new ScriptAttempt(loop, misc, user, as != null && as.groups());
  }

  private static Attempt udp(CheckResources tools, Checker.Connection to, Exchange exchange) {
    return new DatagramAttempt(
        tools.loop(),
        tools.scratch(),
        to,
        options -> ConnectedDatagram.udp(to.address(), to.port(), options),
        exchange);
  }
}
