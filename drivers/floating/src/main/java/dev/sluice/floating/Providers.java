package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpClient;
import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.linux.Addresses;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The entry point of the {@code floating} plugin. It creates the {@link FloatingIpProvider} for
 * each floating IP, and adapts it to the daemon's {@link FloatingIpClient}. Addresses of the same
 * cloud account share one {@link CloudAccountState}.
 *
 * <p>The daemon's {@code FloatingIpCallExecutor} loads this class by its name, and calls it from
 * several threads.
 */
public final class Providers implements FloatingIpClient.Factory {
  private final Map<FloatingAddress.Account, CloudAccountState> accounts =
      new ConcurrentHashMap<>();

  /** Creates the factory, without any I/O. */
  public Providers() {}

  @Override
  public FloatingIpClient open(FloatingAddress settings) {
    CloudAccountState account =
        accounts.computeIfAbsent(settings.account(), _ -> new CloudAccountState());
    account.addresses.add(Addresses.text(settings.address()));
    FloatingIpProvider provider =
        switch (settings.provider()) {
          case HETZNER -> new HetznerFloatingIpProvider(settings, account);
          case HETZNER_ALIAS -> new HetznerAliasIpProvider(settings, account);
          case AWS_PRIVATE -> new AwsPrivateIpProvider(settings, account);
          case AWS_ELASTIC -> new AwsElasticIpProvider(settings, account);
          case AWS_ROUTE -> new AwsRouteTableProvider(settings, account);
          case DIGITALOCEAN -> new DigitalOceanReservedIpProvider(settings, account);
          case COMMAND -> throw new IllegalArgumentException("the daemon runs commands itself");
        };
    return call -> {
      // The AWS SDK loads its resources through the context class loader.
      Thread.currentThread().setContextClassLoader(Providers.class.getClassLoader());
      try {
        switch (call) {
          case READ -> {
            return provider.holder();
          }
          case TAKE -> provider.take();
          case CHECK -> provider.checkPermission();
        }
        return new FloatingIpResponse.Done();
      } catch (CloudApiException e) {
        return e.toResponse();
      }
    };
  }
}
