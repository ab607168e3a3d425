package dev.sluice.config.read.api;

import dev.sluice.config.model.global.ApiSettings;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A block {@code api} while it is read, and its table. */
public final class ApiBuilder {
  private static final Block<ApiBuilder> TABLE = Block.named("api");

  private final TextSpan at;
  private final Map<EndpointType.Endpoint, TextSpan> listen = new LinkedHashMap<>();
  private final List<String> names = new ArrayList<>();
  private @Nullable String certificate;
  private @Nullable String key;
  private TextSpan certificateAt;
  private boolean plain;
  private boolean exporterMetrics;

  private ApiBuilder(TextSpan at) {
    this.at = at;
    this.certificateAt = at;
  }

  /** Adds the block to those of the outermost level. */
  public static void add(Block<ConfigurationBuilder> root) {
    root.block(
            "api",
            "",
            TABLE,
            (b, args) -> new ApiBuilder(args.at()),
            (b, child, context) -> b.apis.add(child))
        .since("sluice")
        .meaning(
            "Serves health, metrics and the JSON API over HTTP. There may be several"
                + " blocks, each with its own certificate.");
  }

  /** What all blocks say together; null: nothing. */
  public static @Nullable ApiSettings build(List<ApiBuilder> blocks, Context context) {
    Map<EndpointType.Endpoint, ApiSettings.Listener> all = new LinkedHashMap<>();
    blocks.forEach(block -> block.build(all, context));
    return all.isEmpty() ? null : new ApiSettings(List.copyOf(all.values()));
  }

  private void build(Map<EndpointType.Endpoint, ApiSettings.Listener> all, Context context) {
    if (listen.isEmpty()) {
      context
          .diagnostics()
          .lint(
              at,
              "no-listen",
              "api" + context.hasNo(this, "listen"),
              "no HTTP is served",
              "listen 127.0.0.1:9180");
    }
    judgeFiles(context);
    listen.forEach((endpoint, where) -> {
      var listener =
          new ApiSettings.Listener(
              endpoint.address(), endpoint.port(), certificate, key, plain, names, exporterMetrics);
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
      if (all.putIfAbsent(endpoint, listener) != null) {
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

  private void judgeFiles(Context context) {
    if (certificate == null) {
      if (key != null) {
        context
            .diagnostics()
            .lint(at, "no-certificate", "api has a key and no certificate", "", "certificate FILE");
      }
      return;
    }
    context
        .environment()
        .identityFault(certificate, key)
        .ifPresent(fault ->
            context
                .diagnostics()
                .lint(
                    certificateAt,
                    "api-certificate",
                    fault,
                    "addresses outside loopback stay closed until this is fixed",
                    "fix the file, or its path"));
    if (plain) {
      context
          .diagnostics()
          .lint(
              at,
              "plain-with-certificate",
              "api has both plain and a certificate",
              "its addresses outside loopback speak TLS only",
              "a block api of its own for the addresses without TLS");
    }
  }

  static {
    TABLE
        .rowAt(
            "listen",
            new EndpointType(),
            (b, v, a) -> b.listen.putIfAbsent(v, a.words().get(1).at()))
        .absentIsError()
        .since("sluice")
        .meaning(
            "Address to listen on; may be repeated. Outside loopback it requires TLS or"
                + " plain.");
    TABLE
        .rowAt(
            "certificate",
            Types.text("FILE"),
            (b, v, a) -> {
              b.certificate = v;
              b.certificateAt = a.words().get(1).at();
            })
        .absentIsError()
        .since("sluice")
        .meaning(
            "PEM file with the certificate and its intermediates, like certbot's"
                + " fullchain.pem. Reread when it changes.");
    TABLE
        .row("key", Types.text("FILE"), (b, v) -> b.key = v)
        .absentIsError()
        .since("sluice")
        .standard("the file of certificate")
        .meaning("PEM file with its key, as certbot's privkey.pem.");
    TABLE
        .flag("plain", b -> b.plain = true)
        .since("sluice")
        .meaning("Serve only health and metrics without TLS outside loopback.");
    TABLE
        .flag("exporter_metrics", b -> b.exporterMetrics = true)
        .since("sluice")
        .meaning(
            "Write the metrics also under the names of keepalived's exporters and of"
                + " node_exporter.");
    TABLE
        .row("name", Types.text("NAME"), (b, v) -> b.names.add(v))
        .absentIsError()
        .since("sluice")
        .standard("this machine's, and those of the certificate")
        .meaning("A host name that clients may use instead of an address; may be repeated.");
  }
}
