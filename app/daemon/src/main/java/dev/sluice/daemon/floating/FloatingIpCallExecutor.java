package dev.sluice.daemon.floating;

import dev.sluice.announce.provider.FloatingIpClient;
import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.address.FloatingAddress.ProviderKind;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.hooks.script.DefaultScriptUser;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.linux.ExceptionMessages;
import dev.sluice.linux.Plugins;
import java.io.IOException;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the director's calls to the providers of floating IPs. A floating IP is a cloud
 * provider's address that moves between hosts through the provider's API.
 *
 * <p>The core thread starts each call. The call runs on a thread of its own, because it may block
 * for a long time, and its result goes back to the director as an input. A provider is either an
 * operator's script ({@link FloatingIpScriptClient}) or an API client from the {@code floating}
 * plugin. The plugin is loaded only when a call needs it.
 */
public final class FloatingIpCallExecutor {
  private static final System.Logger LOG = System.getLogger(FloatingIpCallExecutor.class.getName());

  private final ScriptRunner scripts;
  private final Map<InetAddress, Client> clients = new ConcurrentHashMap<>();

  private FloatingIpClient.@Nullable Factory plugin;

  private record Client(FloatingAddress settings, FloatingIpClient provider) {}

  /** Creates an executor that runs provider scripts with the given runner. */
  public FloatingIpCallExecutor(ScriptRunner scripts) {
    this.scripts = scripts;
  }

  /**
   * Starts a call on a new thread. {@code onResponse} always receives a response, even if the call
   * throws.
   */
  public void start(DirectorEffect.CallProvider call, Consumer<DirectorInput> onResponse) {
    Consumer<FloatingIpResponse> respond =
        response -> onResponse.accept(new DirectorInput.ProviderResponded(call.callId(), response));
    try {
      Thread.ofPlatform()
          .name("sluice-floating")
          .daemon()
          .start(() -> respond.accept(call(call.settings(), call.call())));
    } catch (OutOfMemoryError e) {
      // The host cannot start another thread. Without a response, the director would never call
      // the provider for this address again.
      respond.accept(
          new FloatingIpResponse.Refused(
              FloatingIpResponse.Reason.UNAVAILABLE,
              "no thread could be started: " + e.getMessage()));
    }
  }

  private FloatingIpResponse call(FloatingAddress settings, FloatingIpOperation call) {
    try {
      return client(settings).call(call);
    } catch (IOException e) {
      return new FloatingIpResponse.Refused(
          FloatingIpResponse.Reason.DENIED, String.valueOf(e.getMessage()));
    } catch (RuntimeException | Error e) {
      // Even a bug must yield a response, because the director makes no other call for this address
      // until it has one.
      return new FloatingIpResponse.Refused(
          FloatingIpResponse.Reason.UNAVAILABLE, ExceptionMessages.of(e, LOG));
    }
  }

  private FloatingIpClient client(FloatingAddress settings) throws IOException {
    Client client = clients.get(settings.address());
    if (client == null || !client.settings.equals(settings)) {
      client =
          new Client(
              settings,
              settings.provider() == ProviderKind.COMMAND
                  ? new FloatingIpScriptClient(settings, scripts)
                  : plugin().open(settings));
      clients.put(settings.address(), client);
    }
    return client.provider;
  }

  /**
   * Returns the plugin's factory, and loads the plugin on first use. All addresses use one factory,
   * so that they share their provider accounts.
   */
  private synchronized FloatingIpClient.Factory plugin() throws IOException {
    if (plugin == null) {
      plugin =
          Plugins.create(
              "floating", "dev.sluice.floating.Providers", FloatingIpClient.Factory.class);
    }
    return plugin;
  }

  /**
   * Asks the providers which host has each floating IP, and whether this host could take it. {@code
   * sluice doctor} calls this method outside the daemon.
   *
   * @return for each address, in the order of the configuration, its holder or the first refusal
   */
  public static Map<FloatingAddress, FloatingIpResponse> probe(Configuration configuration) {
    var timers = new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().factory());
    try {
      var runner = new ScriptRunner(timers);
      runner.defaults(
          DefaultScriptUser.defaultUser(configuration.global()),
          configuration.global().scripts().supplementaryGroups());
      var service = new FloatingIpCallExecutor(runner);
      Map<FloatingAddress, FloatingIpResponse> responses = new LinkedHashMap<>();
      for (FloatingAddress settings : configuration.floatingAddresses()) {
        FloatingIpResponse read = service.call(settings, FloatingIpOperation.READ);
        FloatingIpResponse check =
            read instanceof FloatingIpResponse.Refused
                ? read
                : service.call(settings, FloatingIpOperation.CHECK);
        responses.put(settings, check instanceof FloatingIpResponse.Refused ? check : read);
      }
      return responses;
    } finally {
      timers.shutdownNow();
    }
  }
}
