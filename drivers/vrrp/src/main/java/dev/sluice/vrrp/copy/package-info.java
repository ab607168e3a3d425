/**
 * Copies of adverts, which directors send each other as authenticated UDP datagrams
 * (docs/development/vrrp.md#copies-of-adverts). Nothing here has a socket or a clock.
 */
@NullMarked
package dev.sluice.vrrp.copy;

import org.jspecify.annotations.NullMarked;
