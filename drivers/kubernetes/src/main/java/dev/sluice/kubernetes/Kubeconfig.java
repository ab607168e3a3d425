package dev.sluice.kubernetes;

import dev.sluice.config.pem.PemException;
import dev.sluice.config.pem.SystemTrustStore;
import dev.sluice.config.pem.TlsIdentity;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.DecodedText;
import dev.sluice.linux.FileError;
import dev.sluice.linux.LimitedFile;
import io.fabric8.kubernetes.api.model.AuthInfo;
import io.fabric8.kubernetes.api.model.Cluster;
import io.fabric8.kubernetes.api.model.NamedAuthInfo;
import io.fabric8.kubernetes.api.model.NamedCluster;
import io.fabric8.kubernetes.api.model.NamedContext;
import io.fabric8.kubernetes.api.model.NamedExtension;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.internal.KubeConfigUtils;
import io.fabric8.kubernetes.client.internal.SSLUtils;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * Reads the current context of a kubeconfig file, and finds its credentials as kubectl does. It
 * provides the client and TLS settings for one connection of {@link Fabric8Api}, and {@link
 * #isOutdated} reports when the connection needs new ones. Only the thread that opens and verifies
 * the connection uses it.
 */
final class Kubeconfig {
  private static final Duration RENEWAL_MARGIN = Duration.ofSeconds(10);

  private final Path path;

  /** The text of each file that was read. */
  private final Map<Path, String> files = new HashMap<>();

  private final Cluster cluster;
  private final String authority;
  private final KubernetesCredentials credentials;
  private final Config config;
  private final Instant renewAt;

  /**
   * Reads the kubeconfig and the files that it names, and runs its credential plugin if it has one.
   */
  Kubeconfig(Path path) throws IOException {
    this.path = path;
    String text = read(path);
    try {
      var file = KubeConfigUtils.parseConfigFromString(text);
      NamedContext context =
          find(file.getContexts(), NamedContext::getName, file.getCurrentContext());
      NamedCluster named =
          context == null
              ? null
              : find(file.getClusters(), NamedCluster::getName, context.getContext().getCluster());
      if (context == null || named == null || isEmpty(named.getCluster().getServer())) {
        throw new IOException(
            path
                + " has no current-context with a cluster; set one with 'kubectl config use-context'");
      }
      cluster = named.getCluster();
      authority = pem(cluster.getCertificateAuthorityData(), cluster.getCertificateAuthority());
      NamedAuthInfo account =
          find(file.getUsers(), NamedAuthInfo::getName, context.getContext().getUser());
      AuthInfo user =
          account == null || account.getUser() == null ? new AuthInfo() : account.getUser();
      credentials = credentials(user);
      config = config(user);
    } catch (RuntimeException e) {
      // The parser's message would quote the file, and so its token.
      throw new IOException(
          path + " is no valid kubeconfig; try it with 'kubectl --kubeconfig'", e);
    }
    // Renew shortly before the expiry. If the credentials are already that close to it, renew at
    // the expiry, because a plugin may return the same ones until then.
    renewAt =
        Stream.of(credentials.expires().minus(RENEWAL_MARGIN), credentials.expires())
            .filter(Instant.now()::isBefore)
            .findFirst()
            .orElse(Instant.MAX);
  }

  private static <T> @Nullable T find(
      @Nullable List<T> all, Function<T, String> nameOf, @Nullable String name) {
    return Stream.ofNullable(all)
        .flatMap(List::stream)
        .filter(one -> Objects.equals(name, nameOf.apply(one)))
        .findFirst()
        .orElse(null);
  }

  private KubernetesCredentials credentials(AuthInfo user) throws IOException {
    String token = Objects.toString(user.getToken(), "").strip();
    if (!isEmpty(user.getTokenFile())) {
      Path file = path.resolveSibling(user.getTokenFile());
      if (token.isEmpty() || Files.exists(file)) {
        token = read(file).strip();
        if (token.isEmpty()) {
          throw new IOException("the tokenFile " + file + " is empty; write the token into it");
        }
      }
    }
    var written =
        new KubernetesCredentials(
            token,
            pem(user.getClientCertificateData(), user.getClientCertificate()),
            pem(user.getClientKeyData(), user.getClientKey()),
            Instant.MAX);
    return written.isEmpty() && user.getExec() != null
        ? ExecCredentialPlugin.run(user.getExec(), clusterInfo(), path)
        : written;
  }

  private Map<String, Object> clusterInfo() {
    Map<String, Object> info = new HashMap<>();
    info.put("server", server());
    info.put("tls-server-name", serverName());
    info.put("certificate-authority-data", authority.getBytes(StandardCharsets.UTF_8));
    NamedExtension extension =
        find(cluster.getExtensions(), NamedExtension::getName, "client.authentication.k8s.io/exec");
    if (extension != null) {
      info.put("config", extension.getExtension());
    }
    return info;
  }

  private Config config(AuthInfo user) throws IOException {
    // fabric8 refreshes the token of an auth-provider, for which it needs the file.
    Config result =
        user.getAuthProvider() == null ? Config.empty() : Config.fromKubeconfig(path.toFile());
    // Plain HTTP needs no credentials, because it leads to 'kubectl proxy', which has them.
    if (credentials.isEmpty()
        && isEmpty(user.getPassword())
        && isEmpty(result.getAutoOAuthToken())
        && !server().startsWith("http://")) {
      throw new IOException(
          path
              + " has no credentials for the user of its current-context; add them with 'kubectl config set-credentials'");
    }
    if (!credentials.isEmpty() && credentials.token().isEmpty() && server().startsWith("http://")) {
      throw new IOException(
          path + " has a client certificate, which needs TLS; write the server with https://");
    }
    if (!credentials.token().isEmpty()) {
      result.setOauthToken(credentials.token());
    }
    result.setUsername(user.getUsername());
    result.setPassword(user.getPassword());
    if (!isEmpty(user.getAs())) {
      result.setImpersonateUsername(user.getAs());
      result.setImpersonateGroups(
          Stream.ofNullable(user.getAsGroups()).flatMap(List::stream).toArray(String[]::new));
    }
    if (!isEmpty(cluster.getProxyUrl())) {
      result.setHttpProxy(cluster.getProxyUrl());
      result.setHttpsProxy(cluster.getProxyUrl());
    }
    result.setMasterUrl(url() + "/");
    return result;
  }

  /**
   * Returns the URL to connect to. With {@code tls-server-name}, the host is replaced by one of its
   * addresses, because the JDK's client accepts a different TLS name only for a server that is
   * given by address.
   */
  private String url() throws IOException {
    String host = Objects.requireNonNull(URI.create(server()).getHost());
    if (serverName().isEmpty() || serverName().equals(host) || !isEmpty(cluster.getProxyUrl())) {
      return server();
    }
    try {
      // Choose at random, because the name may stand for several API servers, of which one may be
      // down.
      InetAddress[] all = InetAddress.getAllByName(host);
      List<InetAddress> usable =
          Stream.of(all).filter(a -> Addresses.width(a) == Addresses.width(all[0])).toList();
      String address =
          Addresses.text(usable.get(ThreadLocalRandom.current().nextInt(usable.size())));
      return server()
          .replace("//" + host, "//" + (address.contains(":") ? "[" + address + "]" : address));
    } catch (UnknownHostException e) {
      throw new IOException("cannot reach " + server() + ": its name is not known", e);
    }
  }

  /** Returns the client's settings, except those for TLS. */
  Config settings() {
    return config;
  }

  /** Returns the server's URL without any login in it, which is neither shown nor sent. */
  String server() {
    String url = cluster.getServer();
    return (url.contains("://") ? url : "https://" + url)
        .replaceFirst("//[^/]*@", "//")
        .replaceFirst("/$", "");
  }

  /** Returns {@code tls-server-name}, or an empty string if the URL's host applies. */
  String serverName() {
    return Objects.toString(cluster.getTlsServerName(), "");
  }

  KeyManager[] keyManagers() throws PemException {
    return credentials.certificate().isEmpty()
        ? new KeyManager[0]
        : new KeyManager[] {
          new ClientKeyManager(
              TlsIdentity.parse("its user", credentials.certificate(), credentials.key()))
        };
  }

  /**
   * Returns trust managers for only the kubeconfig's certificate authority, or for the system's
   * authorities if the kubeconfig has none.
   */
  TrustManager[] trustManagers() throws PemException, GeneralSecurityException, IOException {
    if (Boolean.TRUE.equals(cluster.getInsecureSkipTlsVerify())) {
      return SSLUtils.trustManagers(
          /* certData= */ null,
          /* certFile= */ null,
          /* isTrustCerts= */ true,
          /* trustStoreFile= */ null,
          /* trustStorePassphrase= */ null);
    }
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(authority.isEmpty() ? SystemTrustStore.store() : authorities());
    return factory.getTrustManagers();
  }

  private KeyStore authorities() throws PemException, GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (X509Certificate one : TlsIdentity.certificates("its certificate-authority", authority)) {
      store.setCertificateEntry("ca" + store.size(), one);
    }
    return store;
  }

  /**
   * Returns whether one of the files has changed, or the plugin's credentials are about to expire.
   */
  boolean isOutdated(Instant now) {
    for (var file : files.entrySet()) {
      try {
        if (!text(file.getKey()).equals(file.getValue())) {
          return true;
        }
      } catch (IOException _) {
        // The file may be in the middle of being replaced, and the current credentials still work.
      }
    }
    return !now.isBefore(renewAt);
  }

  private String pem(String base64, String file) throws IOException {
    if (!isEmpty(base64)) {
      return new String(Base64.getMimeDecoder().decode(base64), StandardCharsets.UTF_8);
    }
    return isEmpty(file) ? "" : read(path.resolveSibling(file));
  }

  private String read(Path file) throws IOException {
    String text = text(file);
    files.put(file, text);
    return text;
  }

  private static String text(Path file) throws IOException {
    try {
      FileError.requireRegularFile(file);
      // A bundle of certificates may be a concatenation of files, each with its own mark.
      return DecodedText.of(LimitedFile.read(file)).text().replace("\ufeff", "");
    } catch (IOException e) {
      throw new IOException("cannot read " + file + ": " + FileError.reason(e), e);
    }
  }

  private static boolean isEmpty(@Nullable String text) {
    return text == null || text.isEmpty();
  }
}
