package dev.sluice.config.read.api;

import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.ApiSettings;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of the {@code api} block, which configures the daemon's HTTP listeners, and
 * collects the values of one such block. A file may have several blocks, which are validated and
 * merged into one {@link ApiSettings} at the end of the load.
 */
public final class ApiBuilder extends BlockValues {
  public static final KeywordTable<ApiBuilder> TABLE = KeywordTable.named("api");

  private static final Setting<Listen> LISTEN =
      TABLE
          .value(
              "listen",
              new ListenAddressType(),
              (_, endpoint, args) -> new Listen(endpoint, args.tokens().get(1).at()))
          .absentIsError()
          .since("sluice")
          .meaning(
              "Address to listen on; may be repeated. An address other than loopback requires a certificate, or the keyword plain.");

  private static final Setting<String> CERTIFICATE =
      TABLE
          .value("certificate", ValueTypes.text("FILE"))
          .absentIsError()
          .since("sluice")
          .meaning(
              "PEM file with the certificate and its intermediates, like certbot's"
                  + " fullchain.pem. Reread when it changes.");

  private static final Setting<String> KEY =
      TABLE
          .value("key", ValueTypes.text("FILE"))
          .defaultText("the certificate file")
          .absentIsError()
          .since("sluice")
          .meaning("PEM file with its key, as certbot's privkey.pem.");

  private static final Setting<Boolean> PLAIN =
      TABLE
          .flag("plain")
          .since("sluice")
          .meaning(
              "Allow plain HTTP on addresses other than loopback, where it serves only health and metrics.");

  private static final Setting<Boolean> EXPORTER_METRICS =
      TABLE
          .flag("exporter_metrics")
          .since("sluice")
          .meaning(
              "Write the metrics also under the names of keepalived's exporters and of"
                  + " node_exporter.");

  private static final Setting<String> HOST_NAME =
      TABLE
          .value("name", ValueTypes.text("NAME"))
          .defaultText("this machine's, and those of the certificate")
          .absentIsError()
          .since("sluice")
          .meaning("A host name that clients may use instead of an address; may be repeated.");

  private record Listen(ListenAddressType.Endpoint endpoint, TextSpan at) {}

  public ApiBuilder(TextSpan at) {
    super(null, at);
  }

  /** Merges the listeners of all blocks. Returns null if there is no listener. */
  public static @Nullable ApiSettings build(
      List<ApiBuilder> blocks, @Nullable Cluster cluster, ParseContext context) {
    Map<ListenAddressType.Endpoint, ApiSettings.Listener> all = new LinkedHashMap<>();
    blocks.forEach(block -> block.build(all, context));
    if (cluster != null) {
      blocks.forEach(block -> block.warnOfOtherDirectorsAddresses(cluster, context));
    }
    return all.isEmpty() ? null : new ApiSettings(List.copyOf(all.values()));
  }

  private void build(
      Map<ListenAddressType.Endpoint, ApiSettings.Listener> listeners, ParseContext context) {
    Map<ListenAddressType.Endpoint, TextSpan> listen = new LinkedHashMap<>();
    all(LISTEN).forEach(line -> listen.putIfAbsent(line.endpoint(), line.at()));
    if (listen.isEmpty()) {
      context
          .diagnostics()
          .lint(
              at,
              LoadResult.NO_LISTEN,
              "api" + context.hasNo(this, "listen"),
              "no HTTP is served",
              "listen 127.0.0.1:9180");
    }
    validateTlsFiles(context);
    listen.forEach((endpoint, where) -> {
      var listener =
          new ApiSettings.Listener(
              endpoint.address(),
              endpoint.port(),
              find(CERTIFICATE),
              find(KEY),
              get(PLAIN),
              all(HOST_NAME),
              get(EXPORTER_METRICS));
      if (!listener.permitted()) {
        context
            .diagnostics()
            .lint(
                where,
                "api-without-tls",
                "api: "
                    + Addresses.endpoint(endpoint.address(), endpoint.port())
                    + " can be reached from other machines, and has no certificate",
                "it is not opened",
                "certificate FILE and key FILE; or plain, for health and metrics only");
      }
      if (listeners.putIfAbsent(endpoint, listener) != null) {
        context
            .diagnostics()
            .lint(
                where,
                "listens-twice",
                "api: another block has "
                    + Addresses.endpoint(endpoint.address(), endpoint.port())
                    + ", too",
                "the first one applies",
                "leave one of them out");
      }
    });
  }

  /**
   * Warns about a listen address that belongs to another director. In a file that all directors
   * share, a line without the prefix {@code @NAME} applies to every director, but only one director
   * has the address.
   */
  private void warnOfOtherDirectorsAddresses(Cluster cluster, ParseContext context) {
    Cluster.Director self = cluster.self();
    for (Listen line : all(LISTEN)) {
      for (Cluster.Director owner : cluster.directors()) {
        if (self != null
            && !owner.equals(self)
            && owner.address().equals(line.endpoint().address())) {
          String endpoint = Addresses.endpoint(owner.address(), line.endpoint().port());
          context
              .diagnostics()
              .lint(
                  line.at(),
                  LoadResult.LISTENS_ELSEWHERE,
                  "api: "
                      + endpoint
                      + " is an address of "
                      + owner.name()
                      + ", not of "
                      + self.name(),
                  self.name() + " cannot listen there",
                  "write one line for each director: "
                      + suggestListenLines(cluster, line.endpoint().port()));
        }
      }
    }
  }

  private static String suggestListenLines(Cluster cluster, int port) {
    return cluster.directors().stream()
        .map(d -> "'@" + d.name() + " listen " + Addresses.endpoint(d.address(), port) + "'")
        .collect(Collectors.joining(", "));
  }

  private void validateTlsFiles(ParseContext context) {
    if (!has(CERTIFICATE)) {
      if (has(KEY)) {
        context
            .diagnostics()
            .lint(at, "no-certificate", "api has a key and no certificate", "", "certificate FILE");
      }
      return;
    }
    context
        .environment()
        .identityFault(get(CERTIFICATE), find(KEY))
        .ifPresent(fault ->
            context
                .diagnostics()
                .lint(
                    valueAt(CERTIFICATE),
                    "api-certificate",
                    fault,
                    "addresses outside loopback stay closed until this is fixed",
                    "fix the file, or its path"));
    if (get(PLAIN)) {
      context
          .diagnostics()
          .lint(
              at,
              "plain-with-certificate",
              "api has both plain and a certificate",
              "its addresses outside loopback speak TLS only",
              "a separate api block for the addresses without TLS");
    }
  }
}
