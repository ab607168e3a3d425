package dev.sluice.daemon.http;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.token.TokenStore;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ApiSettings;
import dev.sluice.http.HttpApi;
import dev.sluice.http.HttpListenerConfig;
import dev.sluice.linux.HostName;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Runs the HTTP API on the addresses from the configuration's {@code api} block and from the option
 * {@code run --api}. The {@link HttpApi} is created only when there is an address, so a daemon
 * without one loads no HTTP code.
 *
 * <p>{@link #apply} and {@link #close} must be called by one thread at a time: the core thread, and
 * the main thread when the daemon stops. Any thread may call {@link #problems}.
 */
public final class HttpApiService implements AutoCloseable {
  private final DaemonApi daemon;
  private final TokenStore tokens;
  private final @Nullable InetSocketAddress commandLineAddress;
  private volatile @Nullable HttpApi running;

  /**
   * Creates the service. No address is opened until {@link #apply} is called.
   *
   * @param commandLineAddress the address from {@code --api}, or null if the option was not given
   */
  public HttpApiService(
      DaemonApi daemon, TokenStore tokens, @Nullable InetSocketAddress commandLineAddress) {
    this.daemon = daemon;
    this.tokens = tokens;
    this.commandLineAddress = commandLineAddress;
  }

  /**
   * Listens on the addresses of this configuration, and closes all others. Returns before the
   * addresses are open.
   */
  public void apply(Configuration configuration) {
    List<HttpListenerConfig> wanted = listeners(configuration.api());
    HttpApi http = running;
    if (http == null) {
      if (wanted.isEmpty()) {
        return;
      }
      http = new HttpApi(daemon, tokens);
      running = http;
    }
    http.apply(wanted);
  }

  private List<HttpListenerConfig> listeners(@Nullable ApiSettings settings) {
    List<ApiSettings.Listener> configured = settings == null ? List.of() : settings.listeners();
    var all = new ArrayList<HttpListenerConfig>();
    for (ApiSettings.Listener l : configured) {
      String file = l.certificate();
      all.add(
          new HttpListenerConfig(
              l.address(),
              l.port(),
              serverNames(l.names()),
              file == null ? null : new CertificateFiles(file, l.key()),
              l.plain(),
              l.exporterMetrics()));
    }
    // Add the address from --api unless it is configured. It uses the first configured certificate.
    InetSocketAddress extra = commandLineAddress;
    if (extra != null
        && all.stream()
            .noneMatch(
                l -> l.address().equals(extra.getAddress()) && l.port() == extra.getPort())) {
      all.add(
          new HttpListenerConfig(
              extra.getAddress(),
              extra.getPort(),
              serverNames(List.of()),
              all.stream()
                  .map(HttpListenerConfig::certificate)
                  .filter(java.util.Objects::nonNull)
                  .findFirst()
                  .orElse(null),
              false));
    }
    return all;
  }

  private static List<String> serverNames(List<String> configured) {
    var names = new ArrayList<String>();
    names.add(HostName.ofKernel().toLowerCase(Locale.ROOT));
    configured.forEach(name -> names.add(name.toLowerCase(Locale.ROOT)));
    return names;
  }

  /**
   * Returns a problem for each address that is not open, and for each certificate that needs an
   * operator's attention.
   */
  public List<Problem> problems() {
    HttpApi http = running;
    return http == null ? List.of() : http.problems();
  }

  @Override
  public void close() {
    HttpApi http = running;
    if (http != null) {
      http.close();
    }
  }
}
