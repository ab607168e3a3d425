package dev.sluice.http;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.token.Tokens;
import dev.sluice.http.access.Exposure;
import dev.sluice.http.answer.Desk;
import dev.sluice.http.server.OpenListener;
import dev.sluice.http.server.ServerTls;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.thread.Supervisor;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the wanted addresses open, and says which ones are not. A thread of its own does that: an
 * address that is taken, or not there yet, is tried again each second, and changed certificates are
 * read.
 */
public final class HttpApi implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(HttpApi.class.getName());

  private final Desk desk;
  private final Semaphore news = new Semaphore(0);

  /** Those that are open; the keeper's. */
  private final Map<Listener, OpenListener> open = new LinkedHashMap<>();

  private final Map<CertificateSource, ServerTls> certificates = new HashMap<>();
  private volatile List<Listener> wanted = List.of();
  private volatile List<Problem> problems = List.of();
  private volatile boolean ended;

  /**
   * Begins without addresses.
   *
   * @param daemon called on many threads
   * @param tokens of those who may ask for more than everybody
   */
  public HttpApi(DaemonApi daemon, Tokens tokens) {
    this.desk = new Desk(daemon, tokens);
    Thread _ = Thread.ofPlatform().name("sluice-http").daemon().start(this::keep);
  }

  /** Makes these the addresses; what is unchanged goes on. Returns at once. */
  public void apply(List<Listener> listeners) {
    wanted = List.copyOf(listeners);
    news.release();
  }

  /** What is not as it should be. */
  public List<Problem> problems() {
    return problems;
  }

  private void keep() {
    Supervisor.run(() -> ended, this::maintain);
    open.values().forEach(OpenListener::close);
  }

  private void maintain() {
    try {
      while (!ended) {
        round();
        if (wanted.isEmpty() && open.isEmpty()) {
          news.acquire();
        } else {
          boolean _ = news.tryAcquire(1, TimeUnit.SECONDS);
        }
      }
    } catch (InterruptedException e) {
      // Nobody interrupts it but the end of the process.
    }
  }

  private void round() {
    try {
      List<Listener> now = wanted;
      open.entrySet().removeIf(entry -> !now.contains(entry.getKey()) && closed(entry.getKey()));
      certificates.values().forEach(ServerTls::refresh);
      certificates.keySet().retainAll(sources(now));
      var found = new LinkedHashMap<String, Diagnosis>();
      for (Listener listener : now) {
        Diagnosis fault = open.containsKey(listener) ? null : opened(listener);
        ServerTls tls = certificates.get(listener.certificate());
        if (fault != null) {
          found.put(listener.toString(), fault.prefixed("api: " + listener + " is not open: "));
        } else if (tls != null && !tls.fault().isEmpty()) {
          found.put(listener.toString(), Diagnosis.of("api: " + tls.fault()));
        }
      }
      tell(ProblemCode.API_FAILED.ofEach(Subject.Kind.ADDRESS, found));
      desk.hurry();
    } catch (RuntimeException e) {
      Supervisor.failed("opening the HTTP addresses", e);
    }
  }

  private static Set<CertificateSource> sources(List<Listener> listeners) {
    var sources = new HashSet<CertificateSource>();
    for (Listener listener : listeners) {
      CertificateSource source = listener.certificate();
      if (source != null) {
        sources.add(source);
      }
    }
    return sources;
  }

  private boolean closed(Listener listener) {
    OpenListener server = open.get(listener);
    if (server != null) {
      server.close();
      LOG.log(System.Logger.Level.INFO, "stopped serving HTTP at {0}", listener);
    }
    return true;
  }

  /** Opens an address; the reason why not, or null. */
  private @Nullable Diagnosis opened(Listener listener) {
    if (Exposure.of(listener) == null) {
      return new Diagnosis(
          "other machines can reach this address, so it needs TLS",
          "write 'certificate FILE' and 'key FILE' into the block api, or 'plain' for health and metrics only");
    }
    try {
      CertificateSource source =
          listener.address().isLoopbackAddress() ? null : listener.certificate();
      open.put(
          listener, OpenListener.open(listener, source == null ? null : tls(source), desk::answer));
      LOG.log(System.Logger.Level.INFO, "serving HTTP at {0}", listener);
      return null;
    } catch (IOException e) {
      return Diagnosis.of(reason(e) + "; it is retried every second");
    }
  }

  private static String reason(IOException e) {
    String message = String.valueOf(e.getMessage());
    if (message.contains("in use")) {
      return "another program uses this port; 'ss -ltnp' shows which";
    }
    return message.contains("assign") ? "no device has this address" : message;
  }

  private ServerTls tls(CertificateSource source) throws IOException {
    ServerTls known = certificates.get(source);
    if (known == null) {
      known = new ServerTls(source);
      certificates.put(source, known);
    }
    return known;
  }

  private void tell(List<Problem> now) {
    List<Problem> before = problems;
    problems = now;
    for (Problem fault : now) {
      if (!before.contains(fault)) {
        LOG.log(System.Logger.Level.WARNING, fault.sentence());
      }
    }
  }

  /** Closes all addresses; returns before they are closed. */
  @Override
  public void close() {
    ended = true;
    news.release();
  }
}
