/** The answers to {@code why}: the reasons for the state of an address, a service or a server. */
@NullMarked
package dev.sluice.api.why;

import org.jspecify.annotations.NullMarked;
