package manual

import (
	"cmp"
	"fmt"
	"html"
	"regexp"
	"strings"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/util"
)

// Command is a command in a console block, and what it prints.
type Command struct{ Prompt, Text, Output string }

var (
	prompt    = regexp.MustCompile(`^\w*\$ +`) // it can name a machine, as in "site$ "
	goesOn    = regexp.MustCompile(`(\\|\||&&)\n$`)
	complete  = regexp.MustCompile(`^(?s:[^'"\\#]|\\.|'[^']*'|"(?:[^"\\]|\\.)*"|#[^\n]*\n)*$`) // no quote is open
	fileTitle = regexp.MustCompile(`title="([^"]+)"`)
)

// Commands splits the text of a console block. A command begins after a prompt. It continues on the next line after
// \, | or &&, and within quotes.
func Commands(block string) (commands []Command) {
	open := false
	for line := range strings.Lines(block) {
		start := prompt.FindString(line)
		if commands == nil || start != "" && !open {
			commands = append(commands, Command{Prompt: start})
			line, open = line[len(start):], start != ""
		}
		last := &commands[len(commands)-1]
		if open {
			last.Text += line
			open = goesOn.MatchString(line) || !complete.MatchString(last.Text)
		} else {
			last.Output += line
		}
	}
	return commands
}

// codeBlocks renders fenced code. docs.js highlights it, and adds the button that copies it.
type codeBlocks struct{}

func (codeBlocks) RegisterFuncs(to renderer.NodeRendererFuncRegisterer) {
	to.Register(ast.KindFencedCodeBlock, func(w util.BufWriter, source []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		_, err := w.WriteString(codeHTML(n.(*ast.FencedCodeBlock), source))
		return ast.WalkContinue, err
	})
}

// captions stand above blocks that name no file. Other languages are abbreviations, such as JSON.
var captions = map[string]string{
	"": "Text", "text": "Text", "console": "Shell", "sh": "Shell", "reply": "Response", "nginx": "nginx", "logql": "LogQL", "promql": "PromQL",
	"python": "Python", "java": "Java", "go": "Go", "rust": "Rust", "js": "JavaScript", "cpp": "C++", "csharp": "C#",
}

func codeHTML(block *ast.FencedCodeBlock, source []byte) string {
	language, text := string(block.Language(source)), string(block.Lines().Value(source))
	caption, body := cmp.Or(captions[language], strings.ToUpper(language)), html.EscapeString(text)
	if block.Info != nil {
		if title := fileTitle.FindSubmatch(block.Info.Value(source)); title != nil {
			caption = string(title[1])
		}
	}
	if language == "console" {
		body = ""
		for _, c := range Commands(text) {
			body += fmt.Sprintf(`<span class="prompt">%s</span><kbd>%s</kbd><samp>%s</samp>`, c.Prompt, html.EscapeString(c.Text), html.EscapeString(c.Output))
		}
	}
	return fmt.Sprintf("<figure data-language=\"%s\"><figcaption>%s</figcaption><pre><code>%s</code></pre></figure>\n",
		html.EscapeString(language), html.EscapeString(caption), body)
}
