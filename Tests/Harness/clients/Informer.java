import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Changes a ConfigMap with fabric8's default settings, and prints what its informer reports. */
public class Informer implements ResourceEventHandler<ConfigMap> {
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    public void onAdd(ConfigMap map) {
        events.add("added " + map.getData());
    }

    public void onUpdate(ConfigMap old, ConfigMap map) {
        events.add("updated " + map.getData());
    }

    public void onDelete(ConfigMap map, boolean wasMissed) {
        events.add((wasMissed ? "missed " : "deleted ") + map.getData());
    }

    private static ConfigMap map(String step) {
        return new ConfigMapBuilder().withNewMetadata().withName("java").endMetadata()
            .addToData("step", step).build();
    }

    public static void main(String[] arguments) throws InterruptedException {
        try (KubernetesClient client = new KubernetesClientBuilder().build()) {
            var maps = client.configMaps().inNamespace("default");
            var handler = new Informer();
            maps.withName("java").inform(handler);
            maps.resource(map("1")).create();
            System.out.println(handler.events.take());
            maps.resource(map("2")).update();
            System.out.println(handler.events.take());
            maps.withName("java").delete();
            System.out.println(handler.events.take());
        }
    }
}
