import ArgumentParser
import CLI
import Documents
import Host
import Testing

struct ShellCompletionTests {
    @Test(arguments: [
        ("why -n", ""), ("why --name shop pod/a -n", "--name=shop"), ("why -n a --name", ""),
        ("why --context = a --namespace", "--context=a"),
        ("diff --kubeconfig=~/k --token=a= -n", "--kubeconfig=/home/ada/k --token=a="),
        ("backup restore --data-dir ~/d -n", "--data-dir=/home/ada/d"),
    ])
    func namespacesComeFromTheClusterOfTheLine(line: String, flags: String) {
        let words = ["martlet"] + line.split(separator: " ").map(String.init)
        let found = ShellCompletion.connectionFlags(in: words, home: "/home/ada")
        #expect(found.joined(separator: " ") == flags)
    }

    @Test func everyPathAndNamespaceIsCompleted() throws {
        let endings: [String] = ["file", "dir", "folder", "path", "kubeconfig", "cert", "filename"]
        func check(_ command: JSON) {
            let name: String = command["commandName"]?.stringValue ?? ""
            for argument in command["arguments"]?.elements ?? []
            where argument["shouldDisplay"] == true && argument["kind"] != "flag" {
                let value: String = argument["valueName"]?.stringValue ?? ""
                // The namespaces of `dump` are those in a file.
                guard
                    endings.contains(where: value.hasSuffix)
                        || value == "namespace" && name != "dump"
                else { continue }
                #expect(argument["completionKind"] != nil, "\(name) \(value)")
            }
            for child in command["subcommands"]?.elements ?? []
            where child["shouldDisplay"] != false {
                check(child)
            }
        }
        check(try #require(try JSON.parse(Martlet._dumpHelp())["command"]))
    }

    @Test(arguments: [
        ("--runtime = s", "s", "simulated"), ("--runtime s", "s", "simulated"),
        ("--runtime =", "", "containerd process cri simulated"),
        ("--nodes = 2 --kind-config = /de", "/de", "/dev"),
    ])
    func bashCompletesAfterAnEqualsSign(words: String, typed: String, offered: String) async throws
    {
        let script: String = """
            source <(cat); COMP_WORDS=(martlet start \(words))
            COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
            _martlet_joined martlet '\(typed)' "${COMP_WORDS[-2]}"; printf %s "${COMPREPLY[*]}"
            """
        let source: String = CompletionScript.withJoinedValues(Martlet.completionScript(for: .bash))
        let result = try await HostProgram.run("bash", ["-c", script], input: Array(source.utf8))
        #expect(result.outputText == offered)
    }

    @Test func zshTakesAValueAfterAnEqualsSign() {
        let script: String = CompletionScript.withJoinedValues(Martlet.completionScript(for: .zsh))
        for part in ["'--runtime=[", "'(-n --namespace)'{-n,--namespace=}'[", "'--dry-run["] {
            #expect(script.contains(part), "\(part)")
        }
    }
}
