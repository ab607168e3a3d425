package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderClient;
import dev.sluice.config.model.address.FloatingAddress;

/** Makes the client for each kind of address. The daemon finds this class by its name. */
public final class Providers implements ProviderClient.Factory {
  /** Does no I/O. */
  public Providers() {}

  @Override
  public ProviderClient open(FloatingAddress settings) {
    Provider provider =
        switch (settings.provider()) {
          case HETZNER -> new HetznerFloating(settings);
          case HETZNER_ALIAS -> new HetznerAlias(settings);
          case AWS_PRIVATE -> new AwsPrivate(settings);
          case AWS_ELASTIC -> new AwsElastic(settings);
          case AWS_ROUTE -> new AwsRoute(settings);
          case DIGITALOCEAN -> new DigitalOcean(settings);
          case COMMAND -> throw new IllegalArgumentException("the daemon runs commands itself");
        };
    return call -> {
      // AWS's SDK looks for its resources there.
      Thread.currentThread().setContextClassLoader(Providers.class.getClassLoader());
      try {
        switch (call) {
          case READ -> {
            return provider.holder();
          }
          case TAKE -> provider.take();
          case CHECK -> provider.checkPermission();
        }
        return new ProviderAnswer.Done();
      } catch (Refusal e) {
        return e.answer();
      }
    };
  }
}
