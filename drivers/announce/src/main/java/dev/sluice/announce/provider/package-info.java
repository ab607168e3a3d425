/**
 * What the provider of a floating address is asked, and answers. The plugin {@code floating} asks.
 */
@NullMarked
package dev.sluice.announce.provider;

import org.jspecify.annotations.NullMarked;
