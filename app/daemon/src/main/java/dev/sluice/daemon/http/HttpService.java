package dev.sluice.daemon.http;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.token.Tokens;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ApiSettings;
import dev.sluice.http.HttpApi;
import dev.sluice.http.Listener;
import dev.sluice.linux.HostName;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * {@code api} and {@code run --api}: answers by HTTP. A daemon without either loads nothing for it.
 *
 * <p>{@link #apply} and {@link #close} come from one thread at a time, {@link #problems} from any.
 */
public final class HttpService implements AutoCloseable {
  private final DaemonApi daemon;
  private final Tokens tokens;
  private final @Nullable InetSocketAddress asked;
  private volatile @Nullable HttpApi running;

  /**
   * Nothing is open before {@link #apply}.
   *
   * @param asked the address of {@code --api}; null: not given
   */
  public HttpService(DaemonApi daemon, Tokens tokens, @Nullable InetSocketAddress asked) {
    this.daemon = daemon;
    this.tokens = tokens;
    this.asked = asked;
  }

  /** Makes the addresses of this configuration the open ones; returns before they are. */
  public void apply(Configuration configuration) {
    List<Listener> wanted = listeners(configuration.api());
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

  private List<Listener> listeners(@Nullable ApiSettings settings) {
    List<ApiSettings.Listener> written = settings == null ? List.of() : settings.listeners();
    var all = new ArrayList<Listener>();
    for (ApiSettings.Listener l : written) {
      String file = l.certificate();
      all.add(
          new Listener(
              l.address(),
              l.port(),
              names(l.names()),
              file == null ? null : new CertificateFiles(file, l.key()),
              l.plain(),
              l.exporterMetrics()));
    }
    InetSocketAddress extra = asked;
    if (extra != null
        && all.stream()
            .noneMatch(
                l -> l.address().equals(extra.getAddress()) && l.port() == extra.getPort())) {
      all.add(
          new Listener(
              extra.getAddress(),
              extra.getPort(),
              names(List.of()),
              all.stream()
                  .map(Listener::certificate)
                  .filter(java.util.Objects::nonNull)
                  .findFirst()
                  .orElse(null),
              false));
    }
    return all;
  }

  private static List<String> names(List<String> written) {
    var names = new ArrayList<String>();
    names.add(HostName.ofKernel().toLowerCase(Locale.ROOT));
    written.forEach(name -> names.add(name.toLowerCase(Locale.ROOT)));
    return names;
  }

  /** Addresses that are not open, and certificates that need somebody. */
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
