package dev.sluice.config.model.keyword;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** The keyword that sets a component whose own name is another; {@code sluice diff} prints it. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface SetBy {
  /** Empty: the component's values are keywords themselves, or need none. */
  String value();

  /** The keyword in a block inside the one that is compared, where it differs. */
  String inner() default "";
}
