package ltstest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"

	"light-task-scheduler/lts"
)

// process is "lts test-server", which takes one line of JSON for each call, and answers with one.
type process struct {
	command *exec.Cmd
	input   io.WriteCloser
	output  *json.Decoder
	mutex   sync.Mutex

	Address   string `json:"grpc"`
	ClockFile string `json:"clock_file"`
}

func findProgram() (string, error) {
	if program := os.Getenv("LTS_BIN"); program != "" {
		return program, nil
	}
	program, err := exec.LookPath("lts")
	if err != nil {
		return "", errors.New("the test server needs the program lts: put it on the PATH, or set LTS_BIN; " +
			"see docs/operations/install.md")
	}
	return program, nil
}

func startProcess(flags []string, log io.Writer) (*process, error) {
	program, err := findProgram()
	if err != nil {
		return nil, err
	}
	p := &process{command: exec.Command(program, append([]string{"test-server"}, flags...)...)}
	p.command.Stderr = log
	if p.input, err = p.command.StdinPipe(); err != nil {
		return nil, err
	}
	output, err := p.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.command.Start(); err != nil {
		return nil, err
	}
	p.output = json.NewDecoder(output)
	if err := p.output.Decode(p); err != nil {
		return nil, fmt.Errorf("lts test-server has not started: %w", errors.Join(err, p.stop()))
	}
	return p, nil
}

func (p *process) call(request map[string]any) error {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	var reply struct{ Error *lts.Error }
	if err := errors.Join(json.NewEncoder(p.input).Encode(request), p.output.Decode(&reply)); err != nil {
		return fmt.Errorf("lts test-server has ended: %w", err)
	}
	if reply.Error != nil {
		return reply.Error
	}
	return nil
}

// stop closes the standard input, at whose end the server exits.
func (p *process) stop() error { return errors.Join(p.input.Close(), p.command.Wait()) }
